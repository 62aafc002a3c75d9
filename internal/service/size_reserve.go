package service

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// urgency says how much an election depends on a batch.
type urgency int

const (
	deferrable urgency = iota // neither an election nor a client waits for it
	healthNews                // it can change a candidate's health, and so move a leader
	leadership                // all other events, such as a confirm
)

// reserve has the bytes that each group has taken, through this instance, of the last space of a nearly full journal.
//
// A group may take no more than it leaves to the others, so no number of noisy groups uses it up. Health reports get
// half of that, so that a group still has room to confirm the successor of a leader that they have moved.
type reserve map[string]uint64

// take charges a batch to its groups. If it does not fit, take returns what the free bytes are kept for.
func (r reserve) take(batch *Batch, u urgency, free uint64) (reservedFor string) {
	size := batch.storedSize()
	switch {
	case size >= free:
		return "decisions"
	case u == deferrable:
		return "changes of leadership and of health"
	}

	share := free - size
	if u == healthNews {
		share /= 2
	}
	if slices.ContainsFunc(batch.Events, func(e journal.Event) bool { return r[e.Group]+size > share }) {
		return "other groups, since this one has used its share"
	}
	for i := range batch.Events {
		r[batch.Events[i].Group] += size / uint64(len(batch.Events))
	}
	return ""
}

// urgencyOf rates a client's batch. A client sends all its waiting reports at once, so one with news takes the others
// along. Any other event does not, or it would be a way around the limit.
func (s *Service) urgencyOf(events []journal.Event) (u urgency) {
	if !slices.ContainsFunc(events, isReport) {
		return leadership
	}
	s.opts.Projector.Read(func(v *view.View) {
		now := time.Now()
		if slices.ContainsFunc(events, func(e journal.Event) bool {
			run, isRun := e.Data.(*journal.Health)
			g := v.Group(e.Group)
			return isRun && (g == nil || g.IsHealthNews(run, now))
		}) {
			u = healthNews
		}
	})
	return u
}

// isReport does not count ready, because load balancers send no requests to a leader that is not ready.
func isReport(e journal.Event) bool {
	switch e.Data.(type) {
	case *journal.Health, *journal.Retry, *journal.Watch:
		return true
	}
	return false
}

// AdmitObservation returns an error if an observer's events would take more of a nearly full journal than their group's share.
func (s *Service) AdmitObservation(ctx context.Context, events []journal.Event) error {
	batch := &Batch{Events: events, Size: len(events) * usualEventBytes}
	return s.sizeSampler.admit(ctx, batch, func([]journal.Event) urgency { return leadership })
}
