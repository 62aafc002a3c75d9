package candidate

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/journal"
)

// With [Config.OtherProcess] the candidate is a sidecar: another process runs
// its own election and reports its terms to the journal. The sidecar can't
// cancel that process's work, so it steers it through two callbacks:
//
//	journal orders a yield -> OnYield -> hold-down -> OnFit
//
// OnYield takes the process out of the election. The hold-down keeps it from
// winning again right away, and OnFit lets it back in.

// yieldOtherProcess makes the other process give up a term. It calls OnYield
// until that succeeds or the term has ended, and reports the end of the term.
// It calls OnFit when the process may take part in elections again, or when
// the order is withdrawn.
//
// If the journal closes the term during OnYield, the call is not canceled: the
// process may have reported the end of its leadership itself before OnYield
// returns.
func (t *termRun) yieldOtherProcess() {
	c := t.candidate
	yielded := false
	for wait := range retry.Backoff(t.term.ctx, minRetryWait, maxRetryWait) {
		order := t.orderInForce()
		if order == nil {
			if t.undoYield() {
				return
			}
			continue
		}
		err := c.callbacks.OnYield(c.ctx, t.term, *order)
		if err == nil {
			yielded = true
			break
		}
		if t.term.ctx.Err() == nil {
			c.logger.Error("OnYield failed, and the process still leads",
				"component", t.term.Component, "session", t.term.Session,
				"error", err, "retryIn", wait)
		}
	}

	closedByJournal := t.openCtx.Err() != nil && c.ctx.Err() == nil
	switch {
	case yielded:
		// Report in the background: an unreachable journal must not keep the
		// process out of the election.
		c.tasks.Go(t.reportRevoke)
	case !closedByJournal:
		return // the candidate stops, and the process keeps its leadership
	}

	c.holdDown.start(t.term.Component)
	c.notifyFit(t.term.Component)
}

// undoYield calls OnFit, since an OnYield that has failed may have done a part of its work.
// It reports whether the term is open to further orders again.
func (t *termRun) undoYield() bool {
	c := t.candidate
	if c.callbacks.OnFit != nil {
		if err := c.callbacks.OnFit(c.ctx, t.term.Component); err != nil {
			c.logger.Error("OnFit failed, and the process may still step down", "component", t.term.Component, "error", err)
			return false
		}
	}
	c.logger.Info("the order to yield is over, and the process keeps leading", "component", t.term.Component)
	c.postToLoop(func(c *candidate) {
		if t.state == termYielding {
			t.state = termOpen
			c.applyJournalState(c.journalState) // it may have a new order
		}
	})
	return true
}

// reportRevoke tells the journal that the other process has stopped leading. It
// does so even if the journal already has a next leader. Otherwise the journal
// would show that both led at the same time.
func (t *termRun) reportRevoke() {
	c := t.candidate
	revoke := &journal.Revoke{Session: t.term.Session, Candidate: c.cfg.Name, Reason: "yielded"}
	if _, err := c.publish(c.ctx, t.term.Component, revoke); err != nil && c.ctx.Err() == nil {
		c.logger.Error("the journal rejected the revoke",
			"component", t.term.Component, "session", t.term.Session, "error", err)
	}
	c.postToLoop(func(c *candidate) { c.finishTerm(t, ErrTermOver, termReleased) })
}

// notifyFitAfterJoin calls OnFit once for each component that the other process
// does not lead. This is necessary if an earlier run of the candidate has ended
// between OnYield and OnFit.
func (c *candidate) notifyFitAfterJoin(s *client.Standing) {
	if !c.cfg.OtherProcess || c.initialOnFitStarted {
		return
	}
	c.initialOnFitStarted = true

	for _, component := range c.cfg.Components {
		leads := slices.ContainsFunc(s.Terms, func(t client.Term) bool {
			return t.Component == component
		})
		if !leads {
			c.holdDown.start(component)
			c.tasks.Go(func() { c.notifyFit(component) })
		}
	}
}

// maxFitRetryWait is the longest wait between two attempts to call OnFit.
const maxFitRetryWait = 10 * time.Second

// notifyFit waits until the hold-down of a component is over, and then calls
// OnFit until it succeeds.
func (c *candidate) notifyFit(component string) {
	if c.callbacks.OnFit == nil {
		return
	}

	for wait := range retry.Backoff(c.ctx, minRetryWait, maxFitRetryWait) {
		if !c.holdDown.wait(c.ctx, component) {
			return
		}
		err := c.callbacks.OnFit(c.ctx, component)
		if err == nil {
			return
		}
		c.logger.Error("OnFit failed, and the process may not contend again",
			"component", component, "error", err, "retryIn", wait)
	}
}
