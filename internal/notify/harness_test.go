//go:build long || servers

package notify_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/virtual"
	"github.com/leadership-journal/journald/test/testenv/wait"
	"github.com/leadership-journal/journald/view"
)

// notification has the fields that docs/operations/monitoring.md promises.
type notification struct {
	Kind      string    `json:"kind"`
	Sequence  uint64    `json:"sequence"`
	Time      time.Time `json:"time"`
	Group     string    `json:"group"`
	Component string    `json:"component"`
	Leader    string    `json:"leader"`
	Previous  string    `json:"previous"`
	Epoch     uint64    `json:"epoch"`
	Address   string    `json:"address"`
	Downtime  float64   `json:"downtimeSeconds"`
	Alert     string    `json:"alert"`
	Severity  string    `json:"severity"`
	Text      string    `json:"text"`
	Link      string    `json:"link"`
}

type request struct {
	path   string
	header http.Header
	body   []byte
	at     time.Time
	status int // of the answer, or 0 for none
}

func (r *request) notifications(t *testing.T) []notification {
	t.Helper()
	var event struct {
		Data map[string][]notification `json:"data"`
	}
	require.NoError(t, json.Unmarshal(r.body, &event))
	return event.Data["notifications"]
}

// receiver records requests. Its URL has a secret, which its answers repeat.
type receiver struct {
	config.Receiver
	t *testing.T

	mu       sync.Mutex
	answer   func(body []byte) int
	requests []request
}

const hang = 0

func newReceiver(t *testing.T, name, kind string) *receiver {
	t.Helper()
	r := &receiver{t: t}
	r.answerWith(http.StatusOK)
	server := virtual.HTTPServer(t, r)
	r.Receiver = config.Receiver{Name: name, Kind: kind, URL: server.URL + "/SECRET"}
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, in *http.Request) {
	body, err := io.ReadAll(in.Body)
	if err != nil {
		return
	}
	r.mu.Lock()
	status := r.answer(body)
	r.requests = append(r.requests, request{in.URL.Path, in.Header.Clone(), body, time.Now(), status})
	r.mu.Unlock()

	switch status {
	case hang:
		<-in.Context().Done()
		return
	case http.StatusTooManyRequests:
		w.Header().Set("Retry-After", "1")
	case http.StatusFound:
		w.Header().Set("Location", "/SECRET/login")
	}
	http.Error(w, "SECRET", status)
}

func (r *receiver) answerBy(answer func(body []byte) int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = answer
}

func (r *receiver) answerWith(status int) { r.answerBy(func([]byte) int { return status }) }

// await returns the requests with a status, once there are at least so many.
func (r *receiver) await(count, status int) (found []request) {
	r.t.Helper()
	wait.Until(r.t, fmt.Sprintf("%s has answered %d requests with %d", r.Name, count, status), func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		found = slices.DeleteFunc(slices.Clone(r.requests), func(q request) bool { return q.status != status })
		return len(found) >= count
	})
	return found
}

// accepted returns the notifications that a webhook has accepted, once there are at
// least so many. It leaves out those that came again, as the manual advises.
func (r *receiver) accepted(count int) (all []notification) {
	r.t.Helper()
	for i := 0; len(all) < count; i++ {
		for _, n := range r.await(i+1, http.StatusOK)[i].notifications(r.t) {
			if len(all) == 0 || n.Sequence > all[len(all)-1].Sequence {
				all = append(all, n)
			}
		}
	}
	return all
}

func leaders(notifications []notification) (names []string) {
	for i := range notifications {
		names = append(names, notifications[i].Leader)
	}
	return names
}

func settings(t *testing.T, receivers ...*receiver) *config.Effective {
	t.Helper()
	c := node.Local("a", t.TempDir(), 256<<20)
	c.Notifications.GroupWait = policy.Duration(20 * time.Millisecond)
	c.Defaults.Policy.LeaderlessAfter, c.Defaults.Policy.ConfirmWithin = policy.Duration(time.Hour), policy.Duration(time.Hour)
	c.Defaults.Policy.Flapping = 20
	for _, r := range receivers {
		c.Notifications.Receivers = append(c.Notifications.Receivers, r.Receiver)
	}
	return c
}

type instance struct {
	*node.Node
	t     *testing.T
	log   *testenv.LogBuffer
	token string
}

func start(t *testing.T, c *config.Effective) *instance {
	t.Helper()
	log := &testenv.LogBuffer{}
	n, err := node.Open(t.Context(), node.Config{Settings: c, Logger: slog.New(slog.NewTextHandler(log, nil))})
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, n.Close())
		require.NotContains(t, log.String(), "SECRET")
		if t.Failed() {
			t.Log(log)
		}
	})
	wait.Until(t, "a takeover has put the present rules in force", func() bool { return n.Projector.Status().Takeover > 0 })
	return &instance{Node: n, t: t, log: log}
}

func (i *instance) get(path string) string {
	i.t.Helper()
	r := httptest.NewRequestWithContext(i.t.Context(), http.MethodGet, "http://"+i.Address()+path, http.NoBody)
	if i.token != "" {
		r.Header.Set("Authorization", "Bearer "+i.token)
	}
	w := httptest.NewRecorder()
	i.Server.Handler().ServeHTTP(w, r)
	require.NotContains(i.t, w.Body.String(), "SECRET")
	return w.Body.String()
}

func (i *instance) awaitText(path, text string) (body string) {
	i.t.Helper()
	wait.Until(i.t, path+" has "+text, func() bool {
		body = i.get(path)
		return strings.Contains(body, text)
	}, wait.Last(&body))
	return body
}

// awaitStates waits until the status has these states of the receivers.
func (i *instance) awaitStates(want ...string) (status api.Status) {
	i.t.Helper()
	wait.Until(i.t, fmt.Sprint("the receivers are ", want), func() bool {
		status = api.Status{}
		require.NoError(i.t, json.Unmarshal([]byte(i.get("/v1/status")), &status))
		return slices.EqualFunc(status.Receivers, want, func(r api.Receiver, state string) bool { return r.State == state })
	}, wait.Last(&status))
	return status
}

func (i *instance) publish(events ...journal.Event) {
	i.t.Helper()
	_, err := i.Log.Append(i.t.Context(), events...)
	require.NoError(i.t, err)
}

func event(group, component string, data journal.Data) journal.Event {
	return journal.Event{ID: uuid.NewString(), Source: "candidate/test", Group: group, Component: component, Time: time.Now().UTC(), Data: data}
}

func grant(candidate string) *journal.Grant {
	return &journal.Grant{Candidate: candidate, Session: "of-" + candidate}
}

func confirm(candidate string) *journal.Confirm {
	return &journal.Confirm{Candidate: candidate, Session: "of-" + candidate, Address: "http://" + candidate, Attempt: 1}
}

func revoke(candidate, reason string) *journal.Revoke {
	return &journal.Revoke{Candidate: candidate, Session: "of-" + candidate, Reason: reason}
}

// elect makes a candidate the leader of the component web. It ends the open term
// first, since an overlap would raise an alert after a while.
func (i *instance) elect(group, candidate string) {
	i.t.Helper()
	last, err := i.Log.Last(i.t.Context())
	require.NoError(i.t, err)
	require.NoError(i.t, i.Projector.Wait(i.t.Context(), last))
	var events []journal.Event
	i.Projector.Read(func(v *view.View) {
		if g := v.Group(group); g != nil && g.Components["web"] != nil && g.Components["web"].Term != nil {
			term := g.Components["web"].Term
			events = append(events, event(group, "web", &journal.Revoke{Candidate: term.Candidate, Session: term.Session, Reason: "lost"}))
		}
	})
	i.publish(append(events, event(group, "web", grant(candidate)), event(group, "web", confirm(candidate)))...)
}

// granted returns the sequence of the grant that has opened the term of the component web.
func (i *instance) granted(group string) (sequence uint64) {
	i.Projector.Read(func(v *view.View) { sequence = v.Component(group, "web").Term.Granted })
	return sequence
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
