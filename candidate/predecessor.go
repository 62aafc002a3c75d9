package candidate

import (
	"context"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/journal"
)

// A candidate leaves a trace while it has managed terms. After a crash, the next process of its
// name proves by that trace that the work has ended, and releases the terms.

// traceID keeps a candidate without OnCrashed from vouching for work that needs that call.
func (c *candidate) traceID(incarnation string) string {
	if c.callbacks.OnCrashed != nil {
		return "agent " + incarnation
	}
	return "candidate " + incarnation
}

// sharedTrace is the one trace of all terms.
type sharedTrace struct {
	mu        sync.Mutex
	terms     int
	erase     func()
	hasWarned bool
	stop      witness.Stop
}

// holdTrace keeps the trace until done is called.
func (c *candidate) holdTrace() (done func()) {
	if !c.cfg.hasWitnesses {
		return func() {}
	}
	t := &c.trace
	stopped := t.stop.Work()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.terms++; t.terms == 1 {
		var err error
		if t.erase, err = witness.LeaveTrace(c.traceID(c.cfg.Incarnation)); err != nil && !t.hasWarned {
			t.hasWarned = true
			c.logger.Info("a restart after a crash will have to wait for the lease", "error", err)
		}
	}
	return func() {
		defer stopped()
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.terms--; t.terms == 0 {
			t.erase()
		}
	}
}

// noteStop keeps a release or a leave for the next process, and reports whether the event is one.
func (c *candidate) noteStop(e *journal.Event) bool {
	report := &witness.Proof{At: e.Time}
	switch d := e.Data.(type) {
	case *journal.Release:
		report.Reason = d.Reason
	case *journal.Leave:
		report.Reason = d.Reason
	default:
		return false
	}
	if c.cfg.hasWitnesses {
		c.trace.stop.Note(c.traceID(c.cfg.Incarnation), report)
	}
	return true
}

// watchPredecessors seeks proof against each earlier process for as long as it has terms. The standing
// must include this candidate's join, after which the dead process can't be elected again.
func (c *candidate) watchPredecessors(s *client.Standing) {
	holders := map[string]bool{}
	for i := range s.Terms {
		if t := &s.Terms[i]; c.cfg.hasWitnesses && t.Incarnation != c.cfg.Incarnation && !t.Released {
			holders[t.Incarnation] = true
		}
	}
	for incarnation, cancel := range c.predecessors {
		if !holders[incarnation] {
			cancel()
			delete(c.predecessors, incarnation)
		}
	}
	for incarnation := range holders {
		if c.predecessors[incarnation] != nil {
			continue
		}
		ctx, cancel := context.WithCancel(c.ctx)
		c.predecessors[incarnation] = cancel
		c.tasks.Go(func() {
			if proof := witness.AwaitTrace(ctx, c.traceID(incarnation)); proof != nil {
				c.postToLoop(func(c *candidate) { c.releasePredecessor(incarnation, proof) })
			}
		})
	}
}

// releasePredecessor counts OnCrashed as work of the component, so that it can't stop that of a later term.
func (c *candidate) releasePredecessor(incarnation string, proof *witness.Proof) {
	for _, t := range c.journalState.Terms {
		if t.Incarnation != incarnation || t.Released {
			continue
		}
		previous, stopped := c.lastWorkDone[t.Component], make(chan struct{})
		c.lastWorkDone[t.Component] = stopped
		c.tasks.Go(func() {
			if previous != nil {
				<-previous
			}
			hasStopped := c.stopCrashedWork(t.Component)
			if close(stopped); hasStopped {
				c.releaseCrashedTerm(&t, proof)
			}
		})
	}
}

func (c *candidate) stopCrashedWork(component string) bool {
	if c.callbacks.OnCrashed == nil {
		return true
	}
	if !slices.Contains(c.cfg.Components, component) {
		return false // the callback may no longer control that work
	}
	for wait := range retry.Backoff(c.ctx, minRetryWait, maxRetryWait) {
		err := c.callbacks.OnCrashed(c.ctx, component)
		if err == nil || c.ctx.Err() != nil {
			return err == nil
		}
		c.logger.Error("the work of the crashed process may still run", "component", component, "error", err, "retryIn", wait)
	}
	return false
}

func (c *candidate) releaseCrashedTerm(t *client.Term, proof *witness.Proof) {
	release := c.newEvent(t.Component, &journal.Release{Session: t.Session, Reason: proof.Reason})
	release.Time = proof.At
	if _, err := c.append(c.ctx, func() []journal.Event { return []journal.Event{release} }); err == nil {
		c.logger.Info("released the term of a crashed process", "component", t.Component, "session", t.Session)
	} else if c.ctx.Err() == nil {
		c.logger.Warn("the term of a crashed process can't be released, and ends with its lease", "component", t.Component, "error", err)
	}
}
