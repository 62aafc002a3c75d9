package agent

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/httpprobe"
	"github.com/leadership-journal/journald/internal/lib/program"
	"github.com/leadership-journal/journald/policy"
)

const (
	defaultRolePeriod   = policy.Duration(time.Second)
	defaultRoleDeadline = policy.Duration(5 * time.Second)
)

func (l *loader) hasRole() bool { return l.IsSet("role") }

// setRole builds the probe that the key role describes.
func (l *loader) setRole() {
	r, kinds := &l.Role, []string{"exec", "http", "tcp"}
	l.checkFitsRole()
	if l.requireOneOf("role.kind", r.Kind, kinds...); !slices.Contains(kinds, r.Kind) {
		return
	}
	if !l.IsSet("role.period") {
		r.Period = defaultRolePeriod
	}
	if !l.IsSet("role.deadline") {
		r.Deadline = defaultRoleDeadline
	}
	l.role = &roleProbe{period: time.Duration(r.Period), deadline: time.Duration(r.Deadline)}
	for key, d := range map[string]time.Duration{"role.period": l.role.period, "role.deadline": l.role.deadline} {
		l.require(key, 100*time.Millisecond <= d && d <= time.Minute, "%s is not between 100ms and 1m", d)
	}
	if r.Revision != "" {
		l.setRevision()
	}
	if _, isValid := l.probeOf(&Check{Kind: r.Kind, Settings: r.Settings}, "role"); isValid {
		l.role.ask = l.roleQuestion()
	}
}

func (l *loader) setRevision() {
	pattern, err := regexp.Compile(l.Role.Revision)
	switch l.role.revision = pattern; {
	case l.Role.Kind == "tcp":
		l.Fail("role.revision", "has no use with the kind tcp, which reads no answer")
	case err != nil:
		l.Fail("role.revision", "%v", err)
	case pattern.NumSubexp() != 1:
		l.Fail("role.revision", `must have one pair of parentheses, around the number, as in 'term: (\d+)'`)
	}
}

func (l *loader) roleQuestion() func(context.Context) roleAnswer {
	switch s := &l.Role.Settings; l.Role.Kind {
	case "exec":
		return askCommand(program.Program{Command: s.Command, Dir: s.Dir, Env: environment(s.Env), OmitOutput: l.OmitOutput})
	case "http":
		client, err := httpprobe.New(s.CA, s.Headers)
		l.require("role.settings.ca", err == nil, "%v", err)
		return askServer(client, s)
	default:
		l.require("checks", len(l.Checks) > 0, "is missing; a closed port can't tell a standby from a dead program, so role needs a check then")
		return askPort(s.Address)
	}
}

// checkFitsRole checks the other keys, since a lock report can carry less than a join.
func (l *loader) checkFitsRole() {
	l.require("election", l.Election != policy.Managed, "is managed, but role is for a program that elects by itself")
	l.require("server", !strings.Contains(l.Server, "nats://") && !strings.Contains(l.Server, "tls://"),
		"names a NATS server, but role needs the HTTP URL of journald, such as http://127.0.0.1:8086")
	l.require("components", len(l.Components) <= 1, "has several, but role asks about one; run an agent with its own name for each")
	for _, key := range []string{"properties", "priority", "labels", "probe"} {
		l.require(key, !l.IsSet(key), "has no use beside role")
	}
}
