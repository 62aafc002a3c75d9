package tracker

import (
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// The words of [State.Served], in addition to the phases of a component without a confirmed term.
const (
	ServedConfirmed = "confirmed" // elected, and has announced its address
	ServedWithdrawn = "withdrawn" // its address has been withdrawn
	ServedLapsed    = "lapsed"    // its lease has expired
	ServedUnknown   = "unknown"   // the external election, or the renewals, cannot be observed
)

// Served tells clients whether they may use the address, in the route leader and in the bucket. The first case that holds counts.
func (s *State) Served(c *view.Component) string {
	switch {
	case s.Availability == view.NotKnown && (c.FromObserver() || c.IsFromBackup()):
		return ServedUnknown
	case c.Phase() != ServedConfirmed:
		return c.Phase()
	case c.Leader() == nil:
		return ServedWithdrawn
	case s.Availability == view.Down && c.Vacancy().End == journal.EndLapsed, s.HasLeaseExpired:
		return ServedLapsed
	case s.Availability == view.NotKnown:
		return ServedUnknown
	case s.Availability != view.Led && !s.HasStopped && c.Term.Ready != "false": // either field already says that it does not work
		return ServedWithdrawn
	}
	return ServedConfirmed
}
