package candidate

import (
	"regexp"
	"time"

	"github.com/leadership-journal/journald/health"
)

// repeatFailureAfter is the time after which a lasting failure is reported again, so that its reason stays fresh.
const repeatFailureAfter = 15 * time.Minute

// lastingFailures keeps a standby that fails the same check for days from filling the journal. Its heartbeats
// must show that it is alive. A leader reports each failed run, since a yield may wait for the next (rule SharedFault).
type lastingFailures struct {
	isUnhealthyStandby bool // in the journal
	threshold          int  // the policy's failureThreshold
	byCheck            map[string]reportedFailure
}

type reportedFailure struct {
	reason string // without its numbers, such as free bytes or ports, which differ in each run
	count  int    // in a row
	at     time.Time
}

var numbers = regexp.MustCompile(`[0-9]+`)

// isKnown reports whether the journal can do without a run. Otherwise the run counts as reported.
func (l *lastingFailures) isKnown(run health.Result, isRenewing bool) bool {
	if run.Pass {
		delete(l.byCheck, run.Check)
		return false
	}
	last, reason := l.byCheck[run.Check], numbers.ReplaceAllString(run.Reason, "")
	if isRenewing && l.isUnhealthyStandby && last.count >= l.threshold && last.reason == reason && time.Since(last.at) < repeatFailureAfter {
		return true
	}
	l.byCheck[run.Check] = reportedFailure{reason, last.count + 1, time.Now()}
	return false
}
