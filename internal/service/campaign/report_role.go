package campaign

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// A report with the member unknown neither claims its session nor gives it up. It is a heartbeat
// of the agent and a run of its checks, so the journal must hear that it proves nothing else (rule Unvouched).

// roleState is what the view says about a caller that speaks for a program.
type roleState struct {
	keepsUnvouched bool           // the journal's rules can record that
	unvouched      view.Unvouched // of the open term, whoever has it

	hasOtherRevision bool // the open term has the reported session, but not its revision
	hasWonAgain      bool // that is lower, so the program has lost the lead and regained it while its agent was away
	isBarred         bool // the journal might believe a lower revision, since it can't see that the holder of the highest is gone
}

func (r *report) readRoleRevision(g *view.Group, c *view.Component, now time.Time, live *view.Liveness) {
	f, lock := r.facts(), r.request.Lock
	if lock == nil || lock.Kind != journal.RoleLock {
		return
	}
	if f.holds() {
		r.hasOtherRevision = !c.FromObserver() && c.NewestLock() != *lock
		r.hasWonAgain = r.hasOtherRevision && c.NewestLock().Kind == lock.Kind && f.order.IsHigher
	} else if f.order.IsLower && g.IsRole(lock) {
		holder := g.DeferringHolder(c, lock, now)
		r.isBarred = holder != nil && !g.IsReporting(holder, live)
	}
}

// isUnrecordable reports whether the request must leave no heartbeat, which older rules would take for proof of its term.
func (f *lockFacts) isUnrecordable() bool { return f.Unknown != "" && !f.keepsUnvouched }

// vouching returns the event that begins, explains anew or ends the unknown time of the caller's term, or nil.
// An error may differ in each request, so a further one is stored only now and then.
func (f *lockFacts) vouching() *journal.Ready {
	if !f.keepsUnvouched || !f.holds() || !f.term.Confirmed || f.term.Stopped != 0 || f.isForgotten {
		return nil
	}
	if f.Unknown == "" {
		if f.unvouched.Reason == "" || f.hasWonAgain {
			return nil
		}
		return &journal.Ready{Session: f.term.Session, Ready: true}
	}
	ready := &journal.Ready{Session: f.term.Session, Reason: eventtext.Fit(journal.RoleNotKnown + ": " + asReason(f.Unknown))}
	if reason, _ := ready.UnknownRole(); reason == f.unvouched.Reason || f.next.at.Sub(f.unvouched.SaidAt) < f.policy.staleAfter/3 {
		return nil
	}
	return ready
}

// recordVouching dates an unknown time from the last report that has vouched for the term.
func (r *report) recordVouching(ctx context.Context) error {
	ready := r.facts().vouching()
	if ready == nil {
		return nil
	}
	e := r.event(ready)
	if !ready.Ready && r.unvouched.Reason == "" && r.last.heldAt != 0 {
		e.Time = time.UnixMilli(r.last.heldAt).UTC()
	}
	if _, err := r.Submit(ctx, e); err != nil {
		return err
	}
	return r.look()
}

// recordVouchingIfNewest precedes the health run, which could end a page. A term from a backup is vouched for by its grant.
func (r *report) recordVouchingIfNewest(ctx context.Context) error {
	if !r.isNewest || (r.isFromBackup && r.request.Unknown == "") {
		return nil
	}
	return r.recordVouching(ctx)
}

// beginUnknown is called before the heartbeat, which would end the silence of a term and its page.
func (r *report) beginUnknown(ctx context.Context) error {
	if r.request.Unknown == "" {
		return nil
	}
	if !r.facts().holds() && r.Unhealthy == "" { // or it would pass for a healthy standby
		r.Unhealthy = "its role is not known: " + r.request.Unknown
	}
	switch {
	case !r.isMember || !r.isRecent():
	case r.isSilent && r.keepsUnvouched:
		return r.recordVouching(ctx)
	case !r.keepsUnvouched && r.Unhealthy != "":
		r.reportHealth(ctx, r.heartbeatInterval())
	}
	return nil
}
