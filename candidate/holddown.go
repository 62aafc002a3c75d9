package candidate

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/participant"
)

// holdDown keeps a candidate out of an external election for a while after it
// was told to yield. Otherwise an unhealthy leader could release its lock and
// win it right back. In a managed group journald enforces this itself.
//
// A component's hold-down lasts until the policy's health.holdDown has elapsed
// and all health checks pass. Since an unhealthy leader is better than none, it
// ends early if no other candidate can take over, or if the journal has been
// unreachable for health.staleAfter. The same limit applies to an order to stand back.
//
// holdDown is safe for concurrent use. Points in time are readings of clock.
type holdDown struct {
	clock clock
	// contact wakes no waiting call, because an answer can't make a hold-down end earlier.
	contact *participant.Contact

	mu sync.Mutex // guards the fields below

	// duration and staleAfter are copied from the group's health policy.
	duration   time.Duration
	staleAfter time.Duration
	// replaceableComponents are those that another candidate can take over.
	replaceableComponents []string
	// standBack has the components for which an operator wants another leader.
	standBack map[string]string
	// checksFail is set while not all health checks pass.
	checksFail bool
	// changed is closed and replaced to wake the callers of wait.
	changed chan struct{}
	// startedAt holds the start of each running hold-down, by component.
	startedAt map[string]time.Duration
}

func newHoldDown(c clock) *holdDown {
	return &holdDown{clock: c, contact: participant.NewContact(c), startedAt: map[string]time.Duration{}, changed: make(chan struct{})}
}

// update changes fields, and wakes the calls that wait for a change.
func (h *holdDown) update(change func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
	close(h.changed)
	h.changed = make(chan struct{})
}

// setJournalState takes the policy and the replaceable components from the
// journal's newest report on this candidate.
func (h *holdDown) setJournalState(s *client.Standing) {
	h.update(func() {
		h.duration = time.Duration(s.Policy.Health.HoldDown)
		h.staleAfter = time.Duration(s.Policy.Health.StaleAfter)
		h.replaceableComponents, h.standBack = s.Covered, s.StandBack
		h.contact.Renew()
	})
}

// start starts the hold-down of a component.
func (h *holdDown) start(component string) {
	h.update(func() { h.startedAt[component] = h.clock() })
}

func (h *holdDown) setChecksPassing(allChecksPass bool) {
	h.update(func() { h.checksFail = !allChecksPass })
}

// wait waits until the hold-down of a component is over. It returns false if
// ctx ends before.
func (h *holdDown) wait(ctx context.Context, component string) bool {
	for ctx.Err() == nil {
		remaining, changed := h.remaining(component)
		if remaining <= 0 {
			return true
		}

		timer := time.NewTimer(remaining)
		select {
		case <-timer.C:
		case <-changed:
		case <-ctx.Done():
		}
		timer.Stop()
	}
	return false
}

// remaining returns how long a component's hold-down will last unless the state
// changes, and a channel that is closed if it does. A result of 0 or less means
// that the hold-down is over, and it is then forgotten.
func (h *holdDown) remaining(component string) (remaining time.Duration, changed <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()

	startedAt, isHeldDown := h.startedAt[component]
	if isHeldDown && slices.Contains(h.replaceableComponents, component) {
		// While health checks fail, the hold-down ends only if the journal has
		// been unreachable for staleAfter.
		remaining = h.contact.OrdersLast(h.staleAfter)
		if !h.checksFail {
			remaining = min(remaining, startedAt+h.duration-h.clock())
		}
	}

	if remaining <= 0 {
		delete(h.startedAt, component)
	}
	if h.standBack[component] != "" {
		remaining = h.contact.OrdersLast(h.staleAfter)
	}
	return remaining, h.changed
}

// awaitStart waits until the candidate has to stay out of a component's election. It
// returns false if ctx ends before.
func (h *holdDown) awaitStart(ctx context.Context, component string) bool {
	for {
		remaining, changed := h.remaining(component)
		if remaining > 0 {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}
