// Package report tells journald about one candidate of an external election, by
// the rules of docs/clients.md, and receives its orders. It stands in for the
// package candidate, whose module would raise the versions of its users.
//
// There is no queue. Each request has what the journal lacks of the present
// state, and journald recognizes a repeated event by its content.
package report

import (
	"context"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"
)

const minRetry, maxRetry = 100 * time.Millisecond, 10 * time.Second

// Config describes the candidate.
type Config struct {
	Group, Component, Candidate string

	Checks map[string]Check
	IsHeld func() bool // whether it may work as the leader right now
	Yield  func()
	Getenv func(string) string
	Logger logr.Logger
}

// Reporter does nothing without JOURNALD_SERVER. Only Run and Leave wait for journald.
type Reporter struct {
	config Config
	client *client // nil if there are no reports
	path   string  // of the candidate
	wake   chan struct{}
	health *health

	term           atomic.Pointer[term]
	order          atomic.Pointer[yield]
	standBackUntil atomic.Pointer[time.Time]

	// Run has these, and then Leave.
	known    membership
	policy   policy
	patience int // heartbeats for which the journal may disagree
}

type term struct {
	token uint64
	since time.Time
}

// New only logs a mistake in the environment, which must not stop the election.
func New(c Config) *Reporter {
	r := &Reporter{
		config:   c,
		path:     "/v1/groups/" + url.PathEscape(c.Group) + "/candidates/" + url.PathEscape(c.Candidate),
		wake:     make(chan struct{}, 1),
		known:    newMembership(),
		patience: minPatience,
	}
	r.health = &health{checks: map[string]*checkState{}, changed: r.signal}
	if c.Getenv("JOURNALD_SERVER") != "" {
		var err error
		if r.client, err = newClient(c.Getenv); err != nil {
			c.Logger.Error(err, "Nothing is reported to journald")
		}
	}
	return r
}

// Lead reports the beginning of the term.
func (r *Reporter) Lead(token uint64) {
	r.term.Store(&term{token, time.Now()})
	r.signal()
}

// Successor returns the candidate that an order to yield has named, or "".
func (r *Reporter) Successor() string {
	if order := r.order.Load(); order != nil {
		return order.To
	}
	return ""
}

// StandsBack reports whether others should go first, for an order or a failed check.
func (r *Reporter) StandsBack() bool {
	until := r.standBackUntil.Load()
	return (until != nil && time.Now().Before(*until)) || r.health.isFailing()
}

func (r *Reporter) signal() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Run reports until ctx ends.
func (r *Reporter) Run(ctx context.Context) {
	if r.client == nil {
		return
	}
	var tasks wait.Group
	defer tasks.Wait()
	standings := make(chan *standing)
	start := sync.OnceFunc(func() {
		tasks.Start(func() { r.follow(ctx, standings) })
		for name, check := range r.config.Checks {
			tasks.Start(func() { r.health.run(ctx, name, check) })
		}
	})

	for retry := time.Duration(0); ; {
		err := r.step(ctx)
		pause := time.Until(r.known.nextHeartbeat)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			if retry == 0 {
				r.config.Logger.Error(err, "Failed to report to journald; the election goes on")
			}
			retry = min(max(2*retry, minRetry), maxRetry)
			pause = wait.Jitter(retry/2, 1)
		default:
			if retry != 0 {
				r.config.Logger.Info("Reporting to journald again")
			}
			retry = 0
			start()
		}

		select {
		case s := <-standings:
			r.apply(s)
		case <-r.wake:
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// follow only makes orders faster, since each heartbeat brings the standing too.
func (r *Reporter) follow(ctx context.Context, standings chan<- *standing) {
	wait.JitterUntilWithContext(ctx, func(ctx context.Context) {
		err := r.client.stream(ctx, r.path+"/watch", standings)
		r.config.Logger.V(2).Info("The stream of orders has ended", "error", err)
	}, time.Second, 2, false)
}

func (r *Reporter) step(ctx context.Context) error {
	if r.known.joined == 0 {
		if err := r.join(ctx); err != nil {
			return fmt.Errorf("join: %w", err)
		}
	}
	if r.term.Load() != nil && r.known.granted == 0 && r.config.IsHeld() {
		if err := r.grant(ctx); err != nil {
			return fmt.Errorf("report the term: %w", err)
		}
	}
	if err := r.reportHealth(ctx); err != nil {
		return fmt.Errorf("report the checks: %w", err)
	}
	if time.Now().Before(r.known.nextHeartbeat) {
		return nil
	}
	return r.heartbeat(ctx)
}

// Leave reports the end of the process and, if its work has stopped, of its term.
// failure is the error that has ended the work, or nil. Call it after Run has returned.
func (r *Reporter) Leave(ctx context.Context, hasStopped bool, failure error) {
	if r.client == nil {
		return
	}
	defer r.client.http.CloseIdleConnections()
	if r.policy.Election != external || ctx.Err() != nil {
		return // it has never tried to join, or has no time
	}

	events := r.farewell(hasStopped, failure)
	var err error
	for range r.client.servers {
		if _, err = r.send(ctx, events...); err == nil {
			return
		}
	}
	r.config.Logger.Error(err, "Failed to report the end to journald")
}
