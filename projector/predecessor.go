package projector

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// Succession tells when the journal began to serve in place of another. No managed leader is elected
// until a lease after that. At most one field is set, and none if there was no such journal.
type Succession struct {
	// Since is that time. The wait runs on its monotonic reading, so a step of the wall
	// clock neither ends the wait nor begins it again.
	Since time.Time

	// Sequence is that of a record which is still to come, and whose arrival will be that time.
	Sequence uint64
}

func (s *Succession) note(r *journal.Record) {
	if s.Sequence != 0 && r.Sequence >= s.Sequence {
		*s = Succession{Since: time.Now()}
	}
}

// at returns [view.Liveness.SucceededAt] for a reading of the log's clock.
func (s *Succession) at(now time.Time) time.Time {
	if s.Since.IsZero() {
		return time.Time{}
	}
	return now.Add(-time.Since(s.Since))
}
