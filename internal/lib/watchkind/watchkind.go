// Package watchkind tells what a watch record means. The meanings share one kind of
// event, so that older programs can read them all, and differ in which fields are set.
package watchkind

import "github.com/leadership-journal/journald/journal"

// Kind is the meaning of a watch record. A record of any kind may also carry the cause of a term's end.
type Kind int

// The kinds.
const (
	Content       Kind = iota // what a target or a lock shows at a revision
	Gap                       // changes of a target may have been missed
	Interruption              // an observer can't see the group's elections, or sees them again
	UnknownLeader             // the same for one component
	Vacancy                   // a component has had no leader since a time
	Lapse                     // a Vacancy that names the term whose lease has expired
)

// Of returns the meaning of a record.
func Of(d *journal.Watch) Kind {
	switch {
	case d.Since.IsZero() && d.Gap:
		return Gap
	case d.Since.IsZero():
		return Content
	case d.Vacant != "" && d.Sequence != 0:
		return Lapse
	case d.Vacant != "":
		return Vacancy
	case d.Reason != "":
		return UnknownLeader
	}
	return Interruption
}

// IsPeriod reports whether the record is about a time, and not about a target.
func (k Kind) IsPeriod() bool { return k != Content && k != Gap }

// IsVacancy reports whether nobody has led in that time.
func (k Kind) IsVacancy() bool { return k == Vacancy || k == Lapse }

// IsOfComponent reports whether that time concerns a single component.
func (k Kind) IsOfComponent() bool { return k == UnknownLeader || k.IsVacancy() }
