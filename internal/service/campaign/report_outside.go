package campaign

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// recordOutsideClaims keeps the evidence in a report that a managed group refuses (rule OutsideLock).
// Its sender gets no cursor there, so a late request counts too. That can only delay the first grant, or page.
func (all reports) recordOutsideClaims(ctx context.Context) error {
	var events []journal.Event
	all[0].Read(func(v *view.View, now time.Time, _ view.Liveness) {
		g := v.Group(all[0].Group)
		if g == nil || !g.KeepsOutsideClaims() {
			return
		}
		policy := state{policy: settingsOf(&g.Policy)}
		renewIfBefore := now.Add(-policy.heartbeatInterval() * 4 / 5)
		for _, r := range all {
			if data := r.outsideEvent(g.Components[r.Component], renewIfBefore); data != nil {
				events = append(events, r.event(data))
			}
		}
	})
	_, err := all[0].submitAll(ctx, events)
	return err
}

// outsideEvent returns what the journal lacks of the caller's claim, or nil. The component may be nil.
func (r *report) outsideEvent(c *view.Component, renewIfBefore time.Time) journal.Data {
	var session string
	var heard time.Time
	if c != nil {
		session, heard = c.OutsideClaim(r.Candidate)
	}
	switch {
	case r.request.Session == "" && session != "":
		return &journal.Revoke{Session: session, Candidate: r.Candidate, Reason: r.facts().whyLetGo()}
	case r.request.Session == "", r.isReported(session) && heard.After(renewIfBefore):
		return nil
	}
	return r.facts().grantOf(r.request.Session)
}
