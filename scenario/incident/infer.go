package incident

import (
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// reactionTime is the maximum time between an event and a projector's record
// that is a direct reaction to it.
const reactionTime = time.Second

// writeTimeout is the timeout of a write in a run.
const writeTimeout = 10 * time.Second

// inference reconstructs the faults behind an incident, so that a scenario can
// inject them again. Backend outages and missed heartbeats leave no record in
// the journal, but their effects do:
//
//	evidence in the journal        inferred step
//	a failed push                  fail: the next writes to the target fail
//	a slow or timed-out push       hold, let: writes hang, and later proceed
//	an expired lease or lock       silent: the holder stops renewing
//	a later sign of life           alive: it renews again
//
// A fault precedes its effect, so its step belongs before records that were
// already read. That is why this is a separate pass ahead of the translation.
type inference struct {
	group        string
	records      []journal.Record
	targetStates map[string]*targetState

	inserts      map[int][]insertedStep // the result, by record index
	outages      map[string]*outage     // ongoing outages, by target
	takeoverTime time.Time              // time of the last takeover
	silent       map[string]bool        // candidates that send no heartbeats
}

// outage is a series of failed writes to a target.
type outage struct {
	errorName string
	hangs     bool      // the writes time out
	fail      object    // arguments of the "fail" step, updated as failures are counted
	times     int       // number of failures
	at        time.Time // time of the last attempt
	retryAt   time.Time // time of the next attempt
}

// infer returns the inferred steps, each with the index of the record that
// follows it.
func infer(t *translator, before []journal.Record) map[int][]insertedStep {
	inf := &inference{
		group:        t.group,
		records:      t.records,
		targetStates: t.targetStates,
		inserts:      map[int][]insertedStep{},
		outages:      map[string]*outage{},
		silent:       map[string]bool{},
	}

	v := view.New()
	for i := range before {
		v.Apply(&before[i])
	}
	for i := range t.records {
		r := &t.records[i]
		if r.Err == nil {
			inf.inspect(i, r, v)
		}
		v.Apply(r)
	}
	return inf.inserts
}

// inspect looks for evidence of a fault in r, the record at index i. v is the
// view before r.
func (inf *inference) inspect(i int, r *journal.Record, v *view.View) {
	g := v.Group(inf.group)
	switch d := r.Event.Data.(type) {
	case *journal.Takeover:
		inf.takeoverTime = r.Time
	case *journal.Push:
		if epoch, _ := v.Projector(); d.Projector == epoch && inf.targetStates[d.Target] != nil {
			inf.inferOutage(i, r, d, g)
		}
	case *journal.Watch:
		if holder := expiredLock(g, r.Event.Component, d); holder != "" {
			inf.addMissedRenewal(i, holder, r.Time.Add(-lockDuration))
		}
	case *journal.Alert:
		if g != nil && d.Name == "NoLeader" {
			inf.inferFromNoLeader(i, r, g)
		}
	case *journal.Stale:
		inf.addSilence(i, d.Candidate, later(d.Since, inf.lastReport(i, d.Candidate)))
	case *journal.Revoke:
		if g != nil && d.Decision != nil && d.Reason == "expired" {
			inf.inferFromExpiry(i, r, g)
		}
	case *journal.Grant:
		if d.Decision != nil {
			inf.endSilence(inf.cause(i), d.Candidate)
		}
	case *journal.Health:
		inf.endSilence(i, d.Candidate)
	case *journal.Join:
		if g != nil && g.Candidates[d.Candidate] != nil &&
			g.Candidates[d.Candidate].Incarnation != d.Incarnation {
			delete(inf.silent, d.Candidate) // the candidate has restarted
		}
		inf.endSilence(i, d.Candidate)
	}
}

// insert schedules a step before record i, at the given time.
func (inf *inference) insert(i int, at time.Time, verb string, value any) {
	inf.inserts[i] = append(inf.inserts[i], insertedStep{at: at, verb: verb, value: value})
}

// cause returns the index of the event that made the projector write a record.
// If a timeout was the reason, it returns i, the index of the record itself.
func (inf *inference) cause(i int) int {
	for j := i - 1; j >= 0; j-- {
		r := &inf.records[j]
		if inf.records[i].Time.Sub(r.Time) >= reactionTime {
			break
		}
		if !isFromProjector(r) || isTakeover(r) {
			return j
		}
	}
	return i
}

// inferOutage infers outages of a target from writes that have failed or came
// late.
func (inf *inference) inferOutage(i int, r *journal.Record, d *journal.Push, g *view.Group) {
	if g == nil || g.Components[r.Event.Component] == nil {
		return
	}

	o := inf.outages[d.Target]
	dueSince := inf.dueSince(g.Components[r.Event.Component].Targets[d.Target], r.Time)
	lag := r.Time.Sub(dueSince)
	switch {
	case d.Outcome == journal.OK || d.Outcome == journal.Superseded:
		// A slow first attempt means that the backend stalled and recovered.
		if o == nil && lag >= reactionTime && d.Attempt == 1 {
			inf.insertHold(dueSince, d)
			inf.insert(i, r.Time, "let", d.Target)
		}
		inf.endOutage(i, r, d, o)
	case d.Outcome == journal.Unknown && o == nil && lag >= writeTimeout:
		inf.insertHold(dueSince, d)
		inf.outages[d.Target] = &outage{
			hangs:   true,
			at:      r.Time,
			retryAt: r.Time.Add(time.Duration(d.RetryAfter)),
		}
	default:
		inf.countFailure(i, r, d, o)
	}
}

// dueSince returns the time since which a target had to be written, or now if
// that is not known.
func (inf *inference) dueSince(t *view.Target, now time.Time) time.Time {
	if t == nil || !t.Due || t.OutSince.IsZero() || t.OutSince.Before(inf.takeoverTime) ||
		!t.ErasedAt.IsZero() {
		return now
	}
	return t.OutSince
}

// endOutage ends the outage of a target after a successful write. Writes that
// were hanging are let through.
func (inf *inference) endOutage(i int, r *journal.Record, d *journal.Push, o *outage) {
	if o != nil && o.hangs {
		at := r.Time
		if !o.retryAt.Before(r.Time.Add(-reactionTime)) {
			at = o.at // the first new attempt has succeeded
		}
		inf.insert(i, at, "let", d.Target)
	}
	delete(inf.outages, d.Target)
}

// countFailure adds a failed write to the current outage of a target. If there
// is none, or the error is another one, it starts an outage.
func (inf *inference) countFailure(i int, r *journal.Record, d *journal.Push, o *outage) {
	errorName := errorNameOf(d)
	switch {
	case o != nil && o.hangs:
		o.at = r.Time
		o.retryAt = r.Time.Add(time.Duration(d.RetryAfter))
	case o != nil && o.errorName == errorName:
		// One write leaves a record for each component. Records with the same
		// time count as one failure.
		if r.Time.After(o.at) {
			o.times++
			o.at = r.Time
			o.fail.set("times", o.times)
		}
	default:
		first := &outage{
			errorName: errorName,
			times:     1,
			at:        r.Time,
			fail:      object{{"target", d.Target}, {"error", errorName}, {"times", 1}},
		}
		inf.outages[d.Target] = first
		before, at := inf.failureStart(i, o)
		inf.insert(before, at, "fail", first.fail)
	}
}

// failureStart returns the record before which an outage begins, as an index,
// and the time. This is before the event that caused the first failed write, or
// after the last failure with another error.
func (inf *inference) failureStart(i int, previous *outage) (record int, at time.Time) {
	if previous != nil {
		return i, previous.at
	}
	cause := inf.cause(i)
	if cause == i && i > 0 {
		return i, inf.records[i-1].Time
	}
	return cause, inf.records[cause].Time
}

// insertHold makes the writes to a target hang, starting at the record that
// triggered the push d.
func (inf *inference) insertHold(since time.Time, d *journal.Push) {
	for i := range inf.records {
		r := &inf.records[i]
		isLaterInput := !isFromProjector(r) && r.Sequence > d.Intent && !r.Time.Before(since)
		if r.Sequence == d.Intent || isLaterInput {
			inf.inserts[i] = slices.Insert(inf.inserts[i], 0,
				insertedStep{at: r.Time, verb: "hold", value: d.Target})
			return
		}
	}
}

// errorNameOf classifies a failed push as one of the errors that a scenario can
// inject. The journal has only the backend's message, so this is a heuristic.
func errorNameOf(d *journal.Push) string {
	text := strings.ToLower(d.Error)
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(text, w) })
	}

	switch {
	case d.Outcome == journal.Unknown:
		return "timeout"
	case d.Permanent && has("not-found", "not found"):
		return "not-found"
	case d.Permanent && has("invalid"):
		return "invalid"
	case d.Permanent:
		return "forbidden"
	case has("conflict", "changed since", "was changed"):
		return "conflict"
	case has("throttled", "too many", "429"):
		return "throttled"
	}
	return "unavailable"
}

// addSilence stops a candidate's heartbeats after a last one at since. evidence
// is the index of the record that reveals the silence.
func (inf *inference) addSilence(evidence int, candidate string, since time.Time) {
	if inf.silent[candidate] {
		return
	}
	inf.silent[candidate] = true
	before := inf.rewind(evidence, since)

	// Simulated agents have their own heartbeat schedule. Stopping and resuming
	// the agent forces a heartbeat at exactly this time.
	inf.insert(before, since, "silent", candidate)
	inf.insert(before, since, "alive", candidate)
	inf.insert(before, since, "silent", candidate)
}

// rewind walks back from record i and returns the index at which a step with
// the given time belongs.
func (inf *inference) rewind(i int, at time.Time) int {
	for i > 0 && inf.records[i-1].Time.After(at) {
		i--
	}
	return i
}

// lockDuration is the time without a renewal after which a lock expires in a
// scenario.
const lockDuration = 15 * time.Second

// expiredLock returns the former holder of a target's lock, if an observation
// shows that the lock has expired. Otherwise it returns "".
func expiredLock(g *view.Group, component string, d *journal.Watch) string {
	if g == nil || g.Components[component] == nil || d.Gap || d.Holder != "" {
		return ""
	}

	// Releasing a lock is a write. If the holder is gone although the revision
	// is the same, the lock has expired.
	t := g.Components[component].Targets[d.Target]
	if t == nil || d.Revision != t.Revision {
		return ""
	}
	return t.Holder
}

// addMissedRenewal makes the holder of a lock silent from this time on.
func (inf *inference) addMissedRenewal(evidence int, holder string, since time.Time) {
	if inf.silent[holder] {
		return
	}
	inf.silent[holder] = true
	inf.insert(inf.rewind(evidence, since), since, "silent", holder)
}

// lastReport returns the time of a candidate's last report before a record. A
// report shows that the candidate is not silent, but doesn't renew its lease.
func (inf *inference) lastReport(before int, candidate string) (at time.Time) {
	for i := before - 1; i >= 0; i-- {
		if candidateOf(&inf.records[i]) == candidate {
			return inf.records[i].Time
		}
	}
	return at
}

// endSilence resumes a candidate's heartbeats before record i.
func (inf *inference) endSilence(i int, candidate string) {
	if inf.silent[candidate] {
		delete(inf.silent, candidate)
		inf.insert(i, inf.records[i].Time, "alive", candidate)
	}
}

// inferFromNoLeader handles an alert that a component has no leader. In a
// managed election this means that the lease has expired, so the holder must
// have been silent.
func (inf *inference) inferFromNoLeader(i int, r *journal.Record, g *view.Group) {
	c := g.Components[r.Event.Component]
	if c != nil && c.Term != nil && c.LeaderlessSince.IsZero() &&
		g.Policy.Election == policy.Managed {
		wait := time.Duration(g.Policy.LeaderlessAfter) + time.Duration(g.Policy.Lease.Duration)
		inf.addSilence(i, c.Term.Candidate, r.Time.Add(-wait))
	}
}

// inferFromExpiry stops the holder's heartbeats one lease duration before the
// revoke r, unless a missed release deadline or a restart already explains it.
func (inf *inference) inferFromExpiry(i int, r *journal.Record, g *view.Group) {
	c := g.Components[r.Event.Component]
	if c == nil || c.Term == nil || g.Policy.Election != policy.Managed {
		return
	}

	lease := time.Duration(g.Policy.Lease.Duration)
	releaseWithin := time.Duration(g.Policy.Lease.ReleaseWithin)
	if yield := c.Term.Yield; yield != nil && !r.Time.Before(yield.Since.Add(releaseWithin+lease)) {
		return
	}
	candidate := g.Candidates[c.Term.Candidate]
	if candidate == nil || candidate.Incarnation != c.Term.Incarnation {
		return // another process with the same name has replaced it
	}
	inf.addSilence(i, c.Term.Candidate, r.Time.Add(-lease))
}

// candidateOf returns the candidate that must have been alive when the event
// was sent, or "".
func candidateOf(r *journal.Record) string {
	switch d := r.Event.Data.(type) {
	case *journal.Join:
		return d.Candidate
	case *journal.Health:
		return d.Candidate
	}
	return ""
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
