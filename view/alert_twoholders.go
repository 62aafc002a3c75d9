package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
)

// TwoHolders pages while two living processes both report that they lead (rule TwoHolders): a displaced holder beside the new one,
// two processes under one name, or an elected leader beside the holder of a lock outside journald. It changes no term.

// maxDisputes is the number of disputes that one term remembers.
const maxDisputes = 64

// dispute is a period of the alert TwoHolders. It is kept for as long as its term.
type dispute struct {
	Granted uint64    `json:"epoch"`
	Holders string    `json:"holders"`
	Since   time.Time `json:"since"`
	Until   time.Time `json:"until,omitzero"`
}

func (c *Component) beginDispute(alert *journal.Alert, now time.Time) {
	h := c.mutableHandover()
	oldest := c.Granted
	if i := slices.IndexFunc(c.Sessions, Session.hadTerm); i >= 0 {
		oldest = c.Sessions[i].Granted
	}
	h.Disputes = slices.DeleteFunc(h.Disputes, func(d dispute) bool { return d.Granted < oldest })
	if i := len(h.Disputes) - maxDisputes; i >= 0 && h.Disputes[i].Granted == c.Granted {
		h.Disputes = slices.Delete(h.Disputes, i, i+1)
	}
	holders, _, _ := strings.Cut(alert.Reason, afterHolders)
	h.Disputes = append(h.Disputes, dispute{Granted: c.Granted, Holders: holders, Since: now})
}

func (c *Component) endDispute(now time.Time) {
	if all := c.handoverState().Disputes; len(all) > 0 {
		all[len(all)-1].Until = now
	}
}

const (
	afterHolders = " both report" // in each reason of the alert, whatever its tense
	bothReport   = afterHolders + " that they "
	bothReported = afterHolders + "ed that they "
)

func (d *decider) updateTwoHoldersAlert() {
	const over = "one of the two has let go, was replaced or is silent"
	second, t := d.secondHolder(), d.component.Term
	claimant := d.claimantBesideLeader()
	second = cmp.Or(claimant, second)
	switch o := d.recentOverrun(); {
	case o != nil && (second == "" || !d.isDescribing):
		d.pageOverrun(o)
		return
	case second == "":
		d.clearAlert(AlertTwoHolders, over, 0)
		return
	}
	alert := &journal.Alert{Name: AlertTwoHolders, Subject: disputeSubject(second, t)}
	switch {
	case second == t.Candidate:
		alert.Reason = "two processes named " + second + bothReport + "lead; look for a fork or a copy of that replica, and stop one"
	case claimant != "":
		alert.Reason = t.Candidate + " and " + second + bothReport + "lead: journald has elected " + t.Candidate +
			", and " + second + " claims a lock outside journald; stop " + second
	default:
		alert.Reason = t.Candidate + " and " + second + bothReport + "hold the lock, and " + t.Candidate +
			" is published; look at the lock, and stop the one that has lost it"
	}
	d.raiseAlertAbout(alert, t.Granted, alert.Reason, over)
}

// pageOverrun keeps an open alert whomever it names, since the holders may change every second.
func (d *decider) pageOverrun(o *overrun) {
	if isAlertActive(d.component.Alerts, AlertTwoHolders) && !d.isDescribing {
		return
	}
	reason := o.Rival + " and " + o.Candidate + bothReported + "held the lock: " + o.Candidate +
		" went on claiming it after it was displaced; look for work that outlasts the lock"
	d.raiseAlertAbout(&journal.Alert{Name: AlertTwoHolders, Subject: o.Candidate, Reason: reason}, o.Granted, reason, "")
}

func disputeSubject(second string, t *Term) string { return fmt.Sprintf("%s@%d", second, t.Granted) }

// pagesForClaimant reports whether the open TwoHolders names a candidate. Older rules take the page for that of any
// claimant, so a lapsed claim beside a living one ends the page, which the living one raises again, without end.
func (d *decider) pagesForClaimant(name string) bool {
	c := d.component
	if !d.group.has(feature.NamedClaimants) {
		return isAlertActive(c.Alerts, AlertTwoHolders)
	}
	return slices.ContainsFunc(c.Alerts, func(a Alert) bool { return a.Name == AlertTwoHolders && a.Subject == disputeSubject(name, c.Term) })
}

// secondHolder returns the name of a living process that works beside a living leader, or "".
func (d *decider) secondHolder() string {
	c, t, h := d.component, d.component.Term, d.component.handoverState()
	if t == nil || t.Released {
		return ""
	}
	for _, o := range h.Overlaps {
		if o.Beside != t.Granted || !d.group.isHeard(t.Candidate) {
			continue
		}
		if s := c.endedSession(o.Session); s != nil && d.group.isHeard(s.Candidate) {
			return s.Candidate
		}
	}
	until := h.SecondProcess.Until
	if isAlertActive(c.Alerts, AlertTwoHolders) { // nobody could repeat the finding while journald was away
		until = maxTime(until, d.liveness.Breaks.ResumedAt().Add(d.group.rivalLifetime()))
	}
	if h.SecondProcess.Granted == t.Granted && !d.deadlinePassed(until) {
		return t.Candidate
	}
	return ""
}

// claimantBesideLeader returns the name of a process that claims an outside lock while an elected leader works, or "".
func (d *decider) claimantBesideLeader() string {
	c, t := d.component, d.component.Term
	switch {
	case len(c.outsideClaims()) == 0, d.group.AwaitsFirstGrant(c):
		return ""
	case t == nil, !t.Confirmed, t.Released, !d.leaseExpiredSince().IsZero(): // no elected leader works
		return ""
	}
	for _, claim := range c.outsideClaims() {
		if claim.IsOver || !claim.Heard.After(t.Since.Add(-time.Duration(d.group.Policy.Lease.Duration))) {
			continue // it had let go before the term
		}
		until := claim.Heard.Add(d.group.rivalLifetime()) // a claim that is renewed slowly must not end the page each time
		if d.pagesForClaimant(claim.Candidate) {          // it could not renew its claim while journald was away
			until = maxTime(until, d.liveness.Breaks.ResumedAt().Add(d.group.rivalLifetime()))
		}
		if !d.deadlinePassed(until) {
			return claim.Candidate
		}
	}
	return ""
}
