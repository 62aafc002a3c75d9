//go:build chaos

package chaos_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	groupWait = 100 * time.Millisecond
	// deliveredWithin is the time from a record to its message, which waits ten times groupWait at most.
	// Before that it may queue behind a change of the leader that waits for the old leader's report.
	deliveredWithin = 10*groupWait + 2500*time.Millisecond + tolerance
)

// webhook is the receiver of journald's notifications.
type webhook struct {
	mu  sync.Mutex
	got []notification
}

type notification struct {
	Kind, Group, Component, Alert, Leader, Text string
	Sequence                                    uint64
	Time                                        time.Time
	arrived                                     time.Time
}

// startWebhook returns the configuration for it.
func (w *world) startWebhook() string {
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		var message struct {
			Data struct{ Notifications []notification }
		}
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil { // its sender was killed
			http.Error(out, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.webhook.mu.Lock()
		defer w.webhook.mu.Unlock()
		for _, n := range message.Data.Notifications {
			n.arrived = time.Now()
			w.webhook.got = append(w.webhook.got, n)
		}
	}))
	w.t.Cleanup(server.Close)
	return fmt.Sprintf("notifications: {groupWait: %s, receivers: [{name: truth, kind: webhook, url: %q}]}\n", groupWait, server.URL)
}

// about returns the notifications of a component in the order of their records, each with its first arrival.
func (h *webhook) about(name string) []notification {
	h.mu.Lock()
	defer h.mu.Unlock()
	own := slices.DeleteFunc(slices.Clone(h.got), func(n notification) bool { return n.Group+"/"+n.Component != name })
	slices.SortStableFunc(own, func(a, b notification) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return slices.CompactFunc(own, func(a, b notification) bool { return a.Sequence == b.Sequence && a.Kind == b.Kind })
}

func (h *webhook) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var text strings.Builder
	for _, n := range h.got {
		fmt.Fprintln(&text, clock(n.arrived), clock(n.Time), n.Kind, n.Component, n.Text)
	}
	return text.String()
}

// demandDelivery fails unless an alert has reached the webhook: promptly, or else after journald's return.
func (w *world) demandDelivery(alert entry) {
	name, due := alert.Group+"/"+alert.Component, moment(alert.Time).widened(0, deliveredWithin+w.stalled(moment(alert.Time)))
	if !slices.ContainsFunc(w.webhook.about(name), func(n notification) bool {
		return n.Kind == "alert" && n.Time.Equal(alert.Time) && (due.has(n.arrived) || w.journald.wasAway(due))
	}) {
		w.failf("%s: the alert of %s has not reached the webhook in time", name, clock(alert.Time))
	}
}

// compareNotifications demands that the webhook has an open NoLeader for each long outage, and hears of each new leader.
func (t *trial) compareNotifications() {
	all := t.w.webhook.about(t.String())
	for _, outage := range t.outages() {
		due := t.alertDue(outage)
		if due.IsZero() {
			continue
		}
		t.total.notified++
		isOpen := false
		for _, n := range all {
			if n.Alert == "NoLeader" && !n.Time.After(due) {
				isOpen = n.Kind == "alert"
			}
		}
		if !isOpen {
			t.w.failf("%s: nobody worked from %s, and the webhook had no alert by %s", t.election, outage, clock(due))
		}
	}
	for _, h := range t.holdings {
		isTold := func(n notification) bool {
			return n.Kind == "leader" && h.isNamed(n.Leader) && h.widened(tolerance, alertWithin).has(n.Time)
		}
		if t.whole.has(h.from) && h.length() > tolerance && !t.couldNotKnow(h.span) && !slices.ContainsFunc(all, isTold) {
			t.w.failf("%s: %s worked from %s, and the webhook was not told", t.election, h.shownAs, h.span)
		}
	}
}

// alertDue returns the first moment by which journald has seen enough of an outage, or zero.
func (t *trial) alertDue(outage span) time.Time {
	wait := t.pagesAfter(outage)
	for at := outage.from.Add(wait); at.Before(outage.to.Add(-tolerance)); at = at.Add(compareEvery) {
		seen := moment(at).widened(wait, 0)
		isHidden := slices.ContainsFunc(t.unobserved, func(n entry) bool { return n.span().meets(seen) })
		if !isHidden && !t.couldNotKnow(seen) && !t.mayNotBeDue(at) {
			return at
		}
	}
	return time.Time{}
}
