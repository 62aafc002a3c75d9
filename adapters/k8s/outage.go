package k8s

import "time"

const (
	gapAfter          = 5 * time.Second // duration of an outage after which a gap is reported
	outageLogInterval = time.Minute
)

// outage tracks a period in which an object has no working watch, and decides
// when to tell anybody about it.
//
// An unavailable API server fails thousands of watches at once, so log messages
// are rate limited. The journal is told only once, after gapAfter, by a gap: a
// record which says that the last known state may be out of date.
//
// The zero value means no outage. It is guarded by informer.mu.
type outage struct {
	since       time.Time // time of the first failure; zero if there is no outage
	loggedAt    time.Time
	statusCode  int // HTTP status of the last logged failure; 0 without a response
	gapReported bool
}

// recordFailure reports whether to log a failure: if it is the first one, if
// the status code has changed, or if the last message is a minute old.
func (o *outage) recordFailure(now time.Time, statusCode int) bool {
	if o.since.IsZero() {
		o.since = now
	} else if statusCode == o.statusCode && now.Sub(o.loggedAt) < outageLogInterval {
		return false
	}
	o.loggedAt = now
	o.statusCode = statusCode
	return true
}

// gapDue returns true once, when the outage has lasted long enough for a gap.
func (o *outage) gapDue(now time.Time) bool {
	if o.gapReported || now.Sub(o.since) < gapAfter {
		return false
	}
	o.gapReported = true
	return true
}

// end is called when a watch is open again, and reports whether the outage had
// caused a gap. It keeps the other fields, so that a watch that fails again at
// once continues the same outage.
func (o *outage) end() bool {
	reported := o.gapReported
	o.gapReported = false
	return reported
}
