package projector

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// maxBatchRecords is the maximum number of push records in a batch.
const maxBatchRecords = 500

// appendPushRecords queues the journal records that describe w's finished
// write. The view learns the state of a target from these records, and they
// give each component a history of when it was published.
//
// One write can cover many components, but a record is about a single one; see
// recordedComponents. receipt and err are the result of the write, and wait is
// the delay before the next attempt.
//
// It reports whether it queued any records. If so, w must not write again until
// they are applied, because they number the attempts.
func (c *Core) appendPushRecords(
	w *writer, receipt Receipt, err error, wait time.Duration, now time.Time,
) bool {
	var events []journal.Event
	for _, name := range c.recordedComponents(w, receipt, err) {
		// A successful write may still have rejected single entries.
		failure := err
		reason := receipt.Rejected[name]
		rejected := err == nil && reason != nil
		if rejected {
			failure = fmt.Errorf("%w: %w", ErrPermanent, reason)
		}

		p := c.pushRecord(w, name, failure)
		if p == nil {
			continue
		}
		p.Revision = receipt.Revision
		willRetry := !rejected && (p.Outcome == journal.Failed || p.Outcome == journal.Unknown)
		if willRetry {
			p.RetryAfter = policy.Duration(wait)
		}
		events = append(events, c.pushEvent(w.object.Group, name, p, now))
	}
	if len(events) == 0 {
		return false
	}

	// The writer waits only for the last batch.
	for len(events) > maxBatchRecords {
		c.queueBatch(pendingBatch{}, events[:maxBatchRecords])
		events = events[maxBatchRecords:]
	}
	c.queueBatch(pendingBatch{writer: w}, events)
	return true
}

// recordedComponents returns the sorted names of the components that get a push
// record: mainly those that were due, changed or newly rejected. Recording all
// components of the object would turn one change into many records.
func (c *Core) recordedComponents(w *writer, receipt Receipt, err error) []string {
	names := slices.Concat(w.dueComponents, receipt.Changed)
	for name := range receipt.Rejected {
		if !w.isRejected(name, w.document.Entries[name].Sequence) {
			names = append(names, name)
		}
	}

	for name := range w.document.Entries {
		t := c.view.Group(w.object.Group).Components[name].Targets[w.object.Target]
		if err == nil && t != nil && t.State == view.Drifted && !t.Due {
			// An earlier write was refused, so a change by somebody
			// else was kept. The new entry of another component has
			// now replaced it.
			names = append(names, name)
		}
	}

	if err != nil && len(names) == 0 && !errors.Is(err, ErrSuperseded) {
		// Nothing was due, so the write was a check of the object, as after a
		// takeover. It failed, which leaves the state of every entry unknown.
		names = slices.Collect(maps.Keys(w.document.Entries))
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// pushRecord returns the record of w's last write for one component, or nil if
// the component has no leader info to publish.
func (c *Core) pushRecord(w *writer, component string, err error) *journal.Push {
	g := c.view.Group(w.object.Group)
	state := g.Components[component]
	if state == nil || state.Intent == nil {
		return nil
	}

	entry := w.document.Entries[component]
	p := &journal.Push{
		Target:  w.object.Target,
		Intent:  entry.Sequence,
		Attempt: 1,
		Outcome: outcomeOf(err),
		Decision: journal.Decision{
			Projector: c.takeover,
			Basis:     g.Version,
			Cause:     []uint64{entry.Sequence},
		},
	}

	// Attempts are counted per intent. If a newer intent arrived during the
	// write, the count in the view belongs to that one.
	if t := state.Targets[p.Target]; t != nil && state.Intent.Sequence == entry.Sequence {
		p.Attempt = t.Attempts + 1
	}
	if err != nil {
		p.Error = boundedText(err.Error())
		p.Permanent = errors.Is(err, ErrPermanent)
	}
	return p
}

// outcomeOf maps the error of [Target.Push] to the outcome in a push record.
func outcomeOf(err error) string {
	switch {
	case err == nil:
		return journal.OK
	case errors.Is(err, ErrSuperseded):
		return journal.Superseded
	case errors.Is(err, ErrUnknownOutcome):
		return journal.Unknown
	}
	return journal.Failed
}

// boundedText returns the text of a backend's error in one line of at most 1
// KiB, so that an event can contain it.
func boundedText(s string) string {
	const maxBytes = 1024

	controlToSpace := func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}
	s = strings.ToValidUTF8(strings.Map(controlToSpace, s), "?")

	if len(s) > maxBytes {
		// The cut may fall inside a character.
		s = strings.ToValidUTF8(s[:maxBytes], "") + "…"
	}
	return s
}

// pushEvent wraps a push record in an event. The ID is derived from the
// content, so that the log can deduplicate a repeated append. It includes the
// sequence of the policy, because attempts count from 1 again when a policy
// changes the target.
func (c *Core) pushEvent(group, component string, p *journal.Push, now time.Time) journal.Event {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s\x00%d\x00%d\x00%d\x00%d",
		group, component, p.Target, p.Intent, p.Attempt, c.takeover, c.view.Group(group).Configured))
	return journal.Event{
		ID:        "push-" + hex.EncodeToString(sum[:16]),
		Source:    c.source,
		Group:     group,
		Component: component,
		Time:      now,
		Data:      p,
	}
}
