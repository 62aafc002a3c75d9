//go:build long || servers

package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/journal"
)

// subjectRight is one subject of the table in testdata/subjects.md.
type subjectRight struct{ action, subject, roles string }

func documentedSubjects(t *testing.T) (rights []subjectRight) {
	text, err := os.ReadFile("testdata/subjects.md")
	require.NoError(t, err)
	const streams = ".{LEADERSHIP,KV_leaders,KV_alive,KV_seals,KV_journald-lease,OBJ_snapshots}`"
	rows := regexp.MustCompile("(?m)^\\| (publish|subscribe) \\| `(.*)` \\| (.*) \\|$")
	for _, row := range rows.FindAllStringSubmatch(strings.ReplaceAll(string(text), ".STREAM`", streams), -1) {
		for pattern := range strings.SplitSeq(row[2], "`, `") {
			for _, subject := range expandBraces(pattern) {
				rights = append(rights, subjectRight{row[1], subject, row[3]})
			}
		}
	}
	for _, kind := range journal.Kinds() {
		require.Regexp(t, `leadership\.\w+\.\w+\.`+kind+" ", fmt.Sprint(rights))
	}
	return rights
}

func expandBraces(pattern string) (all []string) {
	before, rest, ok := strings.Cut(pattern, "{")
	if !ok {
		return []string{pattern}
	}
	choices, after, _ := strings.Cut(rest, "}")
	for choice := range strings.SplitSeq(choices, ",") {
		all = append(all, expandBraces(before+choice+after)...)
	}
	return all
}

// isPermitted reports whether the NATS server lets a client use a subject.
func isPermitted(t *testing.T, conn *nats.Conn, action, subject string) bool {
	before := conn.LastError()
	if action == "publish" {
		require.NoError(t, conn.Publish(subject, nil))
	} else {
		_, err := conn.SubscribeSync(subject)
		require.NoError(t, err)
	}
	require.NoError(t, conn.FlushTimeout(time.Minute))
	if errors.Is(conn.LastError(), before) {
		return true
	}
	require.ErrorIs(t, conn.LastError(), nats.ErrPermissionViolation)
	require.ErrorContains(t, conn.LastError(), strconv.Quote(subject))
	return false
}

// ownEvent returns a valid event of a role, about its own session.
func ownEvent(subject, role string) *nats.Msg {
	tokens := strings.Split(subject, ".")
	kind, about := tokens[3], strings.TrimSuffix(tokens[1]+"/"+tokens[2], "/_")
	const order = `"actor":"me","reason":"test"`
	data := map[string]string{
		"grant":    `"candidate":"ROLE","session":"s"`,
		"confirm":  `"candidate":"ROLE","session":"s","address":"http://a","attempt":1`,
		"revoke":   `"session":"s","reason":"lost"`,
		"ready":    `"session":"s","ready":true`,
		"release":  `"session":"s","reason":"resigned"`,
		"retry":    `"session":"s","attempt":2,"error":"x","after":"1s"`,
		"withdraw": `"session":"s","reason":"test"`,
		"join":     `"candidate":"ROLE","incarnation":"1","components":["web"]`,
		"leave":    `"candidate":"ROLE","incarnation":"1","reason":"shutdown"`,
		"health":   `"candidate":"ROLE","incarnation":"1","check":"disk","status":"fail","reason":"full","run":1`,
		"watch":    `"target":"t","revision":1,"entry":null`,
		"transfer": order,
		"schedule": `"at":"2100-01-01T00:00:00Z",` + order,
		"reject":   `"sequence":1,` + order,
		"exclude":  `"candidate":"x",` + order,
		"include":  `"candidate":"x",` + order,
		"pause":    order,
		"resume":   order,
		"mute":     `"until":"2100-01-01T00:00:00Z",` + order,
		"unmute":   order,
		"policy":   `"policy":{},` + order,
	}[kind]
	if kind == "withdraw" && role == "operator" {
		data = `"session":"s",` + order
	}
	source := "candidate/" + role
	if strings.Contains(data, order) {
		source = "operator/me"
	}
	return natsEvent(kind, about, source, "{"+strings.ReplaceAll(data, "ROLE", role)+"}")
}

func TestNATSSubjectsOfEachRole(t *testing.T) {
	t.Parallel()
	rights := documentedSubjects(t)
	forEachNATSServer(t, func(t *testing.T, n *natsTest) {
		for _, credentials := range []nats.Option{nats.Name("anonymous"), nats.UserInfo("roleless", n.tokens["roleless"])} {
			_, err := n.dial(credentials)
			require.ErrorIs(t, err, nats.ErrAuthorization)
		}
		for _, role := range access.Roles() {
			js, stored := n.connect(role), 0
			for i, right := range rights {
				component := fmt.Sprint(role, i)
				names := strings.NewReplacer("GROUP", "shop", "COMPONENT", component, "IDENTITY", "token:"+role, "*", "x", ">", "x.y")
				subject := names.Replace(right.subject)
				want := right.roles == "all" || strings.Contains(right.roles, role)
				require.Equal(t, want, isPermitted(t, js.Conn(), right.action, subject), "%s: %v", role, right)
				if foreign := strings.Replace(subject, ".shop.", ".other.", 1); foreign != subject {
					require.False(t, isPermitted(t, js.Conn(), right.action, foreign), "%s: %s", role, foreign)
				}
				if !want || !strings.HasPrefix(subject, "leadership.") {
					continue
				}
				if role == "candidate" {
					n.must("publish", "grant", "shop/"+component, "candidate=candidate", "session=s", "--wait", "applied")
				}
				_, err := js.PublishMsg(t.Context(), ownEvent(subject, role))
				require.NoError(t, err, "%s: %s", role, subject)
				stored++
			}
			require.Equal(t, stored, strings.Count(n.must("get", "events", "--from", "-1h", "-o", "jsonl"), `"principal":"token:`+role+`"`), role)
		}
	})
}
