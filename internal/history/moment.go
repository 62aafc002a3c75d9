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
}
