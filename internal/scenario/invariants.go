package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// Besides its own expectations, every scenario checks the guarantees that
// journald makes for any input (docs/internals/design.md). This file checks these:
//
//	MonotonicEpoch     the epoch of a component never falls
//	IdempotentFold     an event that is delivered twice takes effect once
//	DeterministicView  a snapshot plus the later records equals a full replay
//	FencedPush         a write never lowers the sequence stored in an object
//	NoErasure          a write removes only leaders that were withdrawn
//	Convergence        once faults end, every target shows the right leader
//
// Each check runs where its invariant can first be violated.

// violated records a violation, which checkInvariants reports at the end of the
// step.
func (w *world) violated(format string, args ...any) {
	w.violations = append(w.violations, fmt.Errorf("invariant "+format, args...))
}

// checkInvariants runs the checks that are due after a step, and returns all
// violations so far as an error.
func (w *world) checkInvariants() error {
	if w.restored.Sequence() < w.view.Sequence() && w.sampleCheck("snapshot") {
		w.checkSnapshots()
	}
	w.checkLeases()
	if len(w.violations) == 0 {
		return nil
	}
	return fmt.Errorf("%w\n%w", ErrFailed, errors.Join(w.violations...))
}

// checkRecord checks the invariants MonotonicEpoch and IdempotentFold after a
// record was applied.
func (w *world) checkRecord(r *journal.Record, result view.Result) {
	if c := result.Component; c != nil && c.Term != nil {
		if c.Term.Granted != c.Granted {
			w.violated("MonotonicEpoch: record %d: the open term of %s has the grant %d, the newest is %d",
				r.Sequence, c.Name, c.Term.Granted, c.Granted)
		}
		if c.Granted < w.newestGrants[c.Name] {
			w.violated("MonotonicEpoch: record %d: the newest grant of %s fell from %d to %d",
				r.Sequence, c.Name, w.newestGrants[c.Name], c.Granted)
		}
		w.newestGrants[c.Name] = c.Granted
	}

	// Remember withdrawals for checkWrite.
	if c := result.Component; c != nil && c.Intent != nil && c.Intent.Leader == nil {
		w.withdrawn[c.Name] = true
	}

	w.checkIdempotent(r, result)
}

// checkIdempotent applies r a second time, to a copy of the view, and requires
// that nothing changes.
func (w *world) checkIdempotent(r *journal.Record, result view.Result) {
	if _, ok := r.Event.Data.(*journal.Takeover); ok {
		return // its sequence identifies it, so a duplicate is a new takeover
	}
	if kind := path.Ext(r.Subject); !w.sampleCheck(kind) {
		return
	}

	copied, err := clone(w.view)
	if err != nil {
		w.violated("DeterministicView: record %d: %v", r.Sequence, err)
		return
	}
	duplicate := *r
	duplicate.Sequence++
	copied.Apply(&duplicate)
	if copied.Hash() != w.view.Hash() {
		w.violated("IdempotentFold: record %d changes something when it is delivered twice: %s",
			r.Sequence, formatRecord(r, result))
	}
}

// sampleCheck samples the checks that copy the whole view, and reports whether
// to run this one. Running all of them would take time quadratic in the size of
// the group. Up to [fullyChecked] components and candidates, every check of a
// kind runs. Up to twice as many, every second one runs, and so on.
func (w *world) sampleCheck(kind string) bool {
	if w.skipSlowInvariants {
		return false
	}

	size := 0
	if g := w.view.Group(group); g != nil {
		size = len(g.Components) + len(g.Candidates)
	}

	w.skippedChecks[kind]++
	if w.skippedChecks[kind] <= (size-1)/fullyChecked {
		return false
	}
	w.skippedChecks[kind] = 0
	return true
}

// fullyChecked is the size of the largest group in which no check is skipped.
const fullyChecked = 10

// checkSnapshots checks invariant DeterministicView: if a view is restored from
// a snapshot and gets the later records, it has the same hash.
func (w *world) checkSnapshots() {
	next, err := clone(w.restored)
	if err != nil {
		w.violated("DeterministicView: %v", err)
		return
	}

	for i := int(next.Sequence()); i < len(w.log.Records); i++ {
		next.Apply(&w.log.Records[i])
	}
	if next.Hash() != w.view.Hash() {
		w.violated("DeterministicView: at record %d the view by way of a snapshot differs from the one folded at once",
			len(w.log.Records))
	}
	w.restored = next
}

// clone copies a view by writing and restoring a snapshot.
func clone(v *view.View) (*view.View, error) {
	var b bytes.Buffer
	if err := v.Snapshot(&b); err != nil {
		return nil, err
	}
	return view.Restore(&b)
}

// checkWrite checks the invariants FencedPush and NoErasure. It compares the
// object just before and just after one write by journald, so changes by other
// clients don't count.
func (w *world) checkWrite(o *object, doc *projector.Document, before, after State) {
	if after.Revision == before.Revision {
		return // nothing was written
	}
	if !doc.Guarded && after.Sequence < before.Sequence {
		w.violated("FencedPush: a write to %s took the sequence from %d to %d",
			o.name, before.Sequence, after.Sequence)
	}

	if spec := w.view.Group(group).TargetSpec(o.name); spec != nil && spec.Observe {
		return // journald has taken the lock of an election
	}
	for name, entry := range before.Entries {
		if after.Entries[name] == nil && !w.withdrawn[name] {
			w.violated("NoErasure: a write to %s took the entry of %s down (session %s), which was never withdrawn",
				o.name, name, entry.Session)
		}
	}
}

// checkConverged checks invariant Convergence: after the end of all faults,
// every target shows the right leader.
func (w *world) checkConverged() error {
	var differences []string
	g := w.view.Group(group)
	for _, name := range sortedKeys(w.objects) {
		spec := g.TargetSpec(name)
		for _, c := range sortedKeys(g.Components) {
			if spec == nil || !spec.Shows(c) || spec.Guarded || spec.Observe {
				continue // journald doesn't write this target
			}
			state, err := w.objects[name].backend.Show(w.ctx, c)
			if err != nil {
				return err
			}
			if reason := w.objects[name].divergence(g.Components[c], state); reason != "" {
				differences = append(differences,
					fmt.Sprintf("  invariant Convergence: %s does not show %s: %s", name, c, reason))
			}
		}
	}
	return mismatch(differences)
}

// divergence describes how the state of the object differs from the leader that
// c should have published. It returns "" if the state is acceptable.
func (o *object) divergence(c *view.Component, state State) string {
	if c.Intent == nil {
		return "" // there has never been a leader to publish
	}
	if state.Sequence > c.Intent.Sequence && slices.Contains(o.foreignSequences, state.Sequence) {
		return "" // another journal has fenced this one out
	}

	entry := state.Entries[c.Name]
	switch {
	case c.Intent.Leader == nil && entry != nil && c.Targets[o.name].Due:
		return "it was withdrawn and still stands there"
	case c.Intent.Leader == nil:
		return ""
	case entry == nil:
		return "there is nothing"
	case entry.Session != c.Intent.Leader.Session || entry.Address != c.Intent.Leader.Address:
		return fmt.Sprintf("it shows %s of session %s", entry.Address, entry.Session)
	case state.Sequence < c.Intent.Sequence:
		return fmt.Sprintf("its sequence %d is below %d", state.Sequence, c.Intent.Sequence)
	}
	return ""
}
