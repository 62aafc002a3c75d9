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

	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// The leader info that a target must show for a component is its intent. It is
// identified by the sequence of the record that set it. A push is one attempt
// to write intents to an object of the target, such as a ConfigMap, and a push
// record reports the outcome to the journal. For example:
//
//	record 40  confirm  the leader's address becomes intent 40
//	record 41  push     intent 40, attempt 1: failed, retry after 1s
//	record 42  push     intent 40, attempt 2: ok

// maxBatchRecords is the maximum number of push records in a batch.
const maxBatchRecords = 500

// queuePushRecords queues the journal records that describe w's finished
// write. The view learns the state of a target from these records, and they
// give each component a history of when it was published.
//
// One write can cover many components, but a record is about a single one; see
// componentsNeedingPushRecord. receipt and err are the result of the write, and
// wait is the delay before the next attempt.
//
// It reports whether it queued any records. If so, w must not write again until
// they are applied, because they number the attempts.
func (c *Core) queuePushRecords(
	w *writer, receipt Receipt, err error, wait time.Duration, now time.Time,
) bool {
	var events []journal.Event
	for _, name := range c.componentsNeedingPushRecord(w, receipt, err) {
		// A successful write may still have rejected single entries.
		failure := err
		reason := receipt.Rejected[name]
		rejected := err == nil && reason != nil
		if rejected {
			failure = fmt.Errorf("%w: %w", ErrPermanent, reason)
		}

		p := c.newPushRecord(w, name, failure)
		if p == nil || c.repeatsRefusal(w.object.Group, name, p, rejected, now) {
			continue
		}
		p.Revision = receipt.Revision
		if receipt.keptBy != nil {
			p.Error = shortErrorText(receipt.keptBy.Error())
		}
		willRetry := !rejected && !p.Retires && (p.Outcome == journal.Failed || p.Outcome == journal.Unknown)
		if willRetry {
			p.RetryAfter = policy.Duration(wait)
		}
		events = append(events, c.newPushEvent(w.object.Group, name, p, now))
	}
	if len(events) == 0 {
		return false
	}

	// Split the push records into batches. The writer resumes when the last
	// batch has been applied.
	for len(events) > maxBatchRecords {
		c.queueBatch(pendingBatch{}, events[:maxBatchRecords])
		events = events[maxBatchRecords:]
	}
	c.queueBatch(pendingBatch{writer: w}, events)
	return true
}

// refusalRecordInterval is the time between two records of the same refusal. It
// may last for weeks, and a record of each attempt would fill the journal.
const refusalRecordInterval = 5 * time.Minute

// repeatsRefusal reports whether the view knows all that p would tell it. The rejection of a single entry is recorded only once.
func (c *Core) repeatsRefusal(group, component string, p *journal.Push, isRejection bool, now time.Time) bool {
	if !p.Permanent || p.Attempt == 1 || p.Adopts != "" || p.Retires {
		return false
	}
	t := c.view.Component(group, component).Targets[p.Target]
	hasItsState := t.State == view.Failing || (t.Due && p.Outcome == journal.Unknown)
	isKnown := hasItsState && failureKindOf(t.Error) == failureKindOf(p.Error)
	return isKnown && (isRejection || now.Sub(t.FailedAt) < refusalRecordInterval)
}

// componentsNeedingPushRecord returns the sorted names of the components that
// get a push record: mainly those that the write was started for, and those
// with an entry that it changed or that the target rejected. Recording
// all components of the object would turn one change into many records.
func (c *Core) componentsNeedingPushRecord(w *writer, receipt Receipt, err error) []string {
	names := slices.AppendSeq(slices.Concat(w.componentsToPush, receipt.Changed), maps.Keys(receipt.Rejected))

	// A successful write sets all entries of the object, so it also repairs
	// those that journald had given up on. The view needs a record to see that.
	for name := range w.document.Entries {
		component := c.view.Component(w.object.Group, name)
		if err == nil && component != nil && isLeftOutOfSync(component.Targets[w.object.Target]) {
			names = append(names, name)
		}
	}

	if err != nil && len(names) == 0 && !errors.Is(err, ErrSuperseded) {
		// The write had no new leader info and only verified the object, as
		// after a takeover. It failed, so none of the entries is known to be
		// right.
		names = slices.Collect(maps.Keys(w.document.Entries))
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// isLeftOutOfSync reports whether a target shows a wrong entry and no write is
// scheduled to repair it. This happens when the target refuses a write because
// its object already carries a higher journal sequence. t may be nil.
func isLeftOutOfSync(t *view.Target) bool {
	return t != nil && t.State == view.Drifted && !t.Due
}

// newPushRecord returns the record of w's last write for one component, or nil
// if the component has no leader info to publish.
func (c *Core) newPushRecord(w *writer, component string, err error) *journal.Push {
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
		Outcome: pushOutcomeOf(err),
		Retires: c.isLastPush(w.document, state, err),
		Adopts:  w.document.Adopts,
		Decision: journal.Decision{
			Projector: c.takeoverSequence, // the record is void after a newer takeover
			Basis:     g.Version,          // the version of the group's state at this time
			Cause:     []uint64{entry.Sequence},
		},
	}

	// The view counts the attempts to publish the current intent. If a newer
	// intent arrived during the write, that count is not about this write.
	if t := state.Targets[p.Target]; t != nil && state.Intent.Sequence == entry.Sequence {
		p.Attempt = t.Attempts + 1
	}
	if err != nil {
		p.Error = shortErrorText(err.Error())
		p.Permanent = errors.Is(err, ErrPermanent)
	}
	return p
}

// pushOutcomeOf maps the error of [Target.Push] to the outcome in a push
// record.
func pushOutcomeOf(err error) string {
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

// shortErrorText returns the text of a backend's error in one line of at most 1
// KiB, so that an event can contain it.
func shortErrorText(s string) string {
	const maxBytes = 1024

	controlToSpace := func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}
	s = strings.ToValidUTF8(strings.Map(controlToSpace, redact.Secrets(s)), "?")

	if len(s) > maxBytes {
		// Truncating may split a UTF-8 character, so drop its remains.
		s = strings.ToValidUTF8(s[:maxBytes], "") + "…"
	}
	return s
}

// newPushEvent wraps a push record in an event. The ID is derived from the
// content, so that the log can deduplicate a repeated append. It includes the
// sequence of the policy, because attempts count from 1 again when a policy
// changes the target.
func (c *Core) newPushEvent(group, component string, p *journal.Push, now time.Time) journal.Event {
	policySequence := c.view.Group(group).Configured
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%s\x00%d\x00%d\x00%d\x00%d",
		group, component, p.Target, p.Intent, p.Attempt, c.takeoverSequence, policySequence))
	return journal.Event{
		ID:        "push-" + hex.EncodeToString(sum[:16]),
		Source:    c.eventSource,
		Group:     group,
		Component: component,
		Time:      now,
		Data:      p,
	}
}
