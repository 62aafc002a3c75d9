package timeline

import (
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// addOutage notes the time before a takeover in which no instance is known to have been active. It
// is kept like the unknown periods of a group, in a lane without a name.
func (x *Index) addOutage(r *journal.Record) {
	if d, ok := r.Event.Data.(*journal.Takeover); ok && r.Err == nil && !d.LastActive.IsZero() && d.LastActive.Before(x.end.time()) {
		own := &x.lane("", "").track
		outage := view.Interruption{Since: x.view.DateOf(r.Sequence-1, d.LastActive), Until: x.end.time()}
		own.Unknown = append(own.Unknown, tracker.Unknown{Sequence: r.Sequence, Interruption: outage})
		x.entryCount++
	}
}

// Outages returns journald's own outages in a range, the oldest first.
func (x *Index) Outages(r Range) (outages []api.TimelineGap) {
	for _, p := range x.Unobserved("", "", r) {
		outages = append(outages, api.TimelineGap{Since: p.Since, Until: p.Until})
	}
	return outages
}
