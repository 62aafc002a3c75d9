//go:build servers

package conformance_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// backend is a real server with a target of each kind and layout, all for shop/web.
// Its methods act as its administrator, and return when it is usable again.
type backend interface {
	configure(*config.Config)
	contents() []string // of each object, empty if it is missing

	backUp()
	restore()
	rebuild()
	deleteParent()
	allow(bool)
	eraseUnnoticed() // the watches stay open, and deliver nothing
}

// site is a whole journald, since the projector and an adapter recover together.
type site struct {
	*testing.T
	backend backend
	node    *node.Node
	term    int
}

func newSite(t *testing.T, b backend) *site {
	var log testenv.LogBuffer
	settings := node.Local("journald-0", t.TempDir(), 256<<20)
	settings.Groups = []config.Group{{Name: "shop", Policy: policy.Default()}}
	b.configure(&settings.Config)
	n, err := node.Open(t.Context(), node.Config{
		Settings: settings, Logger: slog.New(slog.NewTextHandler(&log, nil)),
		AdjustProjector: func(_ *node.Node, c *projector.Config) { c.CompareEvery = 2 * time.Second },
	})
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, n.Close())
		if t.Failed() {
			t.Log(log.String())
		}
	})
	return &site{T: t, backend: b, node: n}
}

// runCommonCases runs the cases that every backend can have, one after the other.
func (s *site) runCommonCases() {
	b := s.backend
	s.recoversFrom("a watch that delivers nothing", b.eraseUnnoticed)
	s.recoversFrom("a deleted parent", b.deleteParent)
	s.recoversFrom("rights taken and given back", func() {
		b.allow(false)
		s.elect()
		s.awaitFinding("TargetFailing", "the bucket leaders stays wrong")
		b.allow(true)
	})
	b.backUp()
	s.recoversFrom("an older backup", b.restore)
	s.recoversFrom("a server rebuilt empty", b.rebuild)
}

// recoversFrom publishes a new leader, and then lets something happen to it.
func (s *site) recoversFrom(name string, disaster func()) {
	s.elect()
	s.awaitLeader("before " + name)
	disaster()
	s.Logf("%s: right after %s", name, s.awaitLeader("after "+name).Round(10*time.Millisecond))
}

func (s *site) address() string { return fmt.Sprintf("http://web-%d:80", s.term) }

func (s *site) elect() {
	s.term++
	session := fmt.Sprintf("01234567-89ab-4def-8edc-%012d", s.term)
	event := func(data journal.Data) journal.Event {
		return journal.Event{ID: data.Kind() + session, Source: "candidate/web", Group: "shop", Component: "web", Time: time.Now(), Data: data}
	}
	_, err := s.node.Log.Append(s.Context(), event(&journal.Grant{Candidate: "web", Session: session}),
		event(&journal.Confirm{Candidate: "web", Session: session, Address: s.address(), Attempt: 1}))
	require.NoError(s, err)
}

// awaitLeader waits until clients find the leader, and then until journald knows that.
func (s *site) awaitLeader(when string) (untilShown time.Duration) {
	began := time.Now()
	var contents []string
	wait.For{Every: 100 * time.Millisecond}.Until(s, "all objects show the leader "+when, func() bool {
		contents = s.backend.contents()
		return !slices.ContainsFunc(contents, func(content string) bool { return !strings.Contains(content, s.address()) })
	}, wait.Last(&contents))
	untilShown = time.Since(began)
	s.awaitTargets("are in sync "+when, func(t *view.Target) bool { return t.State == view.InSync })
	wait.Until(s, "the bucket is right "+when, func() bool { return !s.node.Projector.IsBucketWrong() })
	return untilShown
}

func (s *site) awaitTargets(what string, holds func(*view.Target) bool) {
	others := map[string]view.Target{}
	wait.Until(s, "all targets "+what, func() bool {
		clear(others)
		s.node.Projector.Read(func(v *view.View) {
			for name, t := range v.Component("shop", "web").Targets {
				if !holds(t) {
					others[name] = *t
				}
			}
		})
		return len(others) == 0
	}, wait.Last(&others))
}

// awaitFinding waits until `journald check` would say one of the texts.
func (s *site) awaitFinding(texts ...string) {
	var findings string
	wait.For{Every: 100 * time.Millisecond}.Until(s, fmt.Sprint("check says one of ", texts), func() bool {
		response, err := http.Get("http://" + s.node.Address() + "/v1/findings")
		require.NoError(s, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		require.NoError(s, err)
		findings = string(body)
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(findings, text) })
	}, wait.Last(&findings))
}
