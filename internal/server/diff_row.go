package server

import (
	"cmp"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

// diffRow builds one row of GET /v1/diff. It compares the leader that was read
// from a target, such as a ConfigMap, with the leader that the view expects
// there.
//
// The view is not locked while targets are read, so the target may have been
// removed from the group since. In that case ok is false.
func diffRow(v *view.View, read *targetRead, reading *projector.Reading) (row api.DiffRow, ok bool) {
	g := v.Group(read.group)
	c := v.Component(read.group, reading.Component)
	if c == nil {
		return row, false
	}

	actual := compare.Shown{Entry: reading.Entry, Sequence: reading.Sequence}
	actual.OfOtherJournal = reading.Owner != "" && reading.Owner != v.Owner()
	row = api.DiffRow{Group: g.Name, Component: c.Name, Target: read.target}
	var finding compare.Finding
	if read.target == builtInTarget {
		row.Target, row.Kind = projector.BuiltIn, api.BuiltIn
		finding = compare.BuiltIn(v.Sequence(), c, actual)
	} else {
		spec := g.TargetSpec(read.target)
		if spec == nil {
			return row, false
		}
		row.Kind, row.Guarded = spec.Kind, spec.Guarded
		finding = compare.Target(v.Sequence(), g, c, spec, actual)
		row.Push = pushState(c.Targets[spec.Name], finding.State)
	}

	row.State, row.Reason = finding.State, finding.Reason
	if finding.State != compare.Observed {
		row.Expected = &api.TargetContent{Sequence: finding.Sequence, Leader: finding.Leader}
	}

	// If the read failed, the comparison is meaningless. The expected content
	// and the state of the writes come from the view, and are still valid.
	if reading.Error != "" {
		row.State = api.Unreachable
		row.Reason = ""
		row.Error = reading.Error
		return row, true
	}

	row.Actual = &api.TargetContent{
		Sequence:     reading.Sequence,
		Journal:      reading.Owner,
		Revision:     reading.Revision,
		Leader:       reading.Entry,
		Holder:       reading.Holder,
		Participants: reading.Participants,
	}
	return row, true
}

// pushState returns the state of the writes to a target. If journald doesn't
// write the target, it returns nil.
func pushState(t *view.Target, diffState string) *api.PushState {
	if t == nil || diffState == compare.Observed {
		return nil
	}
	return &api.PushState{
		State:            cmp.Or(t.State, view.Pending),
		Due:              t.Due,
		OutOfSyncSince:   t.OutSince,
		Attempts:         t.Attempts,
		Error:            t.Error,
		ErrorIsPermanent: t.Permanent,
		FailedAt:         t.FailedAt,
		RetryAfter:       t.RetryAfter,
		Drifts:           t.DriftTotal,
	}
}
