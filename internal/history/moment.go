package history

import (
	"time"

	"github.com/leadership-journal/journald/view"
)

// Moment is the view at one moment, the present or a past one.
type Moment struct {
	// AsOf and NewestRecord are the time and the sequence of a
	// historic view. Both are zero for the current view.
	AsOf         time.Time
	NewestRecord uint64

	// Read calls a function with the view locked. now is the time at which the
	// view is evaluated. live has the expired leases and silent candidates; it
	// is empty for a historic view, because heartbeats are not in the journal.
	Read func(func(v *view.View, now time.Time, live view.Liveness))

	// Recorded and Correct are the two halves of Read, and nil if the view needs no correction; see [Moment.ReadSome].
	Recorded func(func(v *view.View, now time.Time, live view.Liveness))
	Correct  func(*view.Group) (undo func())
}

// ReadSome is Read for a caller that needs few of the groups. It must call open once for each, before it looks into it.
func (m *Moment) ReadSome(read func(v *view.View, now time.Time, live view.Liveness, open func(*view.Group))) {
	if m.Correct == nil {
		m.Read(func(v *view.View, now time.Time, live view.Liveness) { read(v, now, live, func(*view.Group) {}) })
		return
	}
	m.Recorded(func(v *view.View, now time.Time, live view.Liveness) {
		var undos []func()
		defer func() {
			for _, undo := range undos {
				undo()
			}
		}()
		read(v, now, live, func(g *view.Group) { undos = append(undos, m.Correct(g)) })
	})
}
