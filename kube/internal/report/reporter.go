// Package report tells journald about one candidate of an external election, by
// the rules of docs/reference/api.md, and receives its orders. It stands in for the
// package candidate, whose module would raise the versions of its users.
//
// There is no queue. Each request has what the journal lacks of the present
// state, and journald recognizes a repeated event by its content.
package report

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/leadership-journal/journald/kube/internal/witness"
)

// Config describes the candidate in one election.
type Config struct {
	Group, Component, Candidate string

	Checks map[string]Check
	IsHeld func() bool // whether it may work as the leader right now
	Yield  func()
	Getenv func(string) string
	Logger logr.Logger
}

// Reporter reports one election. It does nothing without JOURNALD_SERVER. Only Run and Leave wait for journald.
type Reporter struct {
	config Config
	member *member // nil if there are no reports
	health *health

	term           atomic.Pointer[term]
	order          atomic.Pointer[yield]
	standBackUntil atomic.Pointer[time.Time]

	known termReport // belongs to the member
}

type term struct {
	token       uint64
	since       time.Time
	predecessor witness.Holding
}

// New only logs a mistake in the environment, which must not stop the election.
func New(c Config) *Reporter {
	r := &Reporter{config: c, known: termReport{session: newID()}}
	r.health = newHealth(r.signal)
	if c.Getenv("JOURNALD_SERVER") != "" {
		var err error
		if r.member, err = memberOf(c); err != nil {
			c.Logger.Error(err, "Nothing is reported to journald")
		}
	}
	return r
}

// Lead reports the beginning of the term.
func (r *Reporter) Lead(token uint64, predecessor witness.Holding) {
	r.health.noteElection()
	r.term.Store(&term{token, time.Now(), predecessor})
	r.signal()
}

// Successor returns the pod that an order to yield has named, or "".
func (r *Reporter) Successor() string {
	if order := r.order.Load(); order != nil {
		pod, _, _ := strings.Cut(order.To, leaseSeparator)
		return pod
	}
	return ""
}

// StandsBack reports whether others should go first, for an order or a failed check.
func (r *Reporter) StandsBack() bool {
	until := r.standBackUntil.Load()
	return (until != nil && time.Now().Before(*until)) || r.health.isFailing()
}

func (r *Reporter) signal() {
	if r.member != nil {
		r.member.signal()
	}
}

// Run begins the reports, which go on until Leave, and runs the checks until ctx ends.
func (r *Reporter) Run(ctx context.Context) {
	if r.member == nil {
		return
	}
	prefix := r.member.add(ctx, r)
	var checks wait.Group
	for name, check := range r.config.Checks {
		checks.Start(func() { r.health.run(ctx, nameOf(prefix+name), check) })
	}
	checks.Wait()
}

// Leave reports the end of the candidacy and, if its work has stopped, of its term.
// failure is the error that has ended the work, or nil. Call it after Run has returned.
func (r *Reporter) Leave(ctx context.Context, hasStopped bool, failure error) {
	if r.member != nil {
		r.member.remove(ctx, r, hasStopped, failure)
	}
}
