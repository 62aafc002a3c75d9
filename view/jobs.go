package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// A job is a component whose work ends by itself (rule Job). Each run is a term, and a
// scheduler on each host asks for one by a join, which is called a tick here.

// jobState has the last run of a job.
type jobState struct {
	Candidate string    `json:"candidate,omitzero"`
	Confirmed uint64    `json:"confirmed,omitzero"` // the record with which it began
	Began     time.Time `json:"began,omitzero"`
	Tick      tick      `json:"tick,omitzero"`
	// IsEarly is set if it counts for the period after that of its tick.
	IsEarly bool `json:"early,omitzero"`

	// IsService is set while a candidate that is no job has joined, or was the last one to join.
	IsService bool `json:"service,omitzero"`

	// Failure describes the last run that has ended, if that has failed, and Failed is its epoch.
	Failure string `json:"failure,omitzero"`
	Failed  uint64 `json:"failed,omitzero"`
}

// tick is a process's request to run a job.
type tick struct {
	At      time.Time       `json:"at"`
	OncePer policy.Duration `json:"oncePer,omitzero"`
}

// maxTickError is half a minute, so that no boundary of periods is close to a tick of cron.
const maxTickError = 30 * time.Second

// tolerance returns by how much a tick may be early.
func (t tick) tolerance() time.Duration { return min(maxTickError, time.Duration(t.OncePer)/3) }

// periodOf returns the nominal start of the period that a time belongs to.
func (t tick) periodOf(at time.Time) time.Time {
	return at.Add(t.tolerance()).Truncate(time.Duration(t.OncePer))
}

// usedPeriod returns the period that the last run has used up, by the length that a tick asks for.
func (j *jobState) usedPeriod(t tick) time.Time {
	if j.IsEarly && t.OncePer == j.Tick.OncePer {
		return maxTime(t.periodOf(j.Began), t.periodOf(j.Tick.At).Add(time.Duration(t.OncePer)))
	}
	return t.periodOf(j.Began)
}

// isDue reports whether a tick leads to a run (rule OncePer). Ticks may lie on both sides of
// a boundary, so their distance counts too: close ones are the same tick, and those about a period apart are not.
func (j *jobState) isDue(t tick) bool {
	if j == nil || j.Confirmed == 0 || t.OncePer == 0 {
		return true
	}
	length, distance := time.Duration(t.OncePer), t.At.Sub(j.Tick.At)
	switch t.periodOf(t.At).Compare(j.usedPeriod(t)) {
	case 1:
		return distance >= min(2*maxTickError, length/2)
	case 0:
		return t.At.Sub(j.Began) >= length-t.tolerance()
	}
	return false
}

// IsJob reports whether the component's work ends by itself, so that it needs no leader between two runs.
func (c *Component) IsJob() bool { return c.job() != nil && !c.job().IsService }

func (c *Component) job() *jobState {
	if c.Handover == nil {
		return nil
	}
	return c.Handover.Job
}

// SkipReason tells why a candidate will not run a job, or returns "".
func (c *Component) SkipReason(k *Candidate) string {
	if k.Tick == nil || c.job().isDue(*k.Tick) {
		return ""
	}
	return AlreadyRun + c.job().Candidate + " started it at " + formatTime(c.job().Began)
}

// AlreadyRun begins the reason for which a job is skipped.
const AlreadyRun = "the job has had its run in this period: "

// namesakeRefusal returns why a join must not replace the process that has the name, or "" (rule Namesake).
func (f *recordApplier) namesakeRefusal(d *journal.Join) string {
	if !d.Defers || !f.group.has(feature.Jobs) || f.group.Policy.Election != policy.Managed || f.group.hasJoined(d) {
		return ""
	}
	isHeld := func(c *Component) bool {
		return c.Term.Incarnation != d.Incarnation && !c.Term.Released && c.Term.Epoch > d.Lapsed
	}
	if !slices.ContainsFunc(f.group.LedBy(d.Candidate), isHeld) {
		return ""
	}
	var skip string
	if c := f.group.Components[d.Components[0]]; c != nil {
		skip = c.SkipReason(&Candidate{Tick: &tick{At: f.view.time, OncePer: d.OncePer}})
	}
	return cmp.Or(skip, "another process of this name holds a term")
}

// noteTick is called after a join. A component is a job as long as only jobs join for it.
func (f *recordApplier) noteTick(k *Candidate, d *journal.Join) {
	if !d.Job || !f.group.has(feature.Jobs) {
		k.Tick = nil
	} else if k.Tick == nil || k.Joined == f.record.Sequence {
		k.Tick = &tick{At: f.view.time, OncePer: d.OncePer}
	}
	for _, name := range k.Components {
		c := f.group.Components[name]
		if k.Tick != nil && c.job() == nil {
			c.mutableHandover().Job = &jobState{}
		}
		if j := c.job(); j != nil {
			j.IsService = slices.ContainsFunc(c.candidates, func(other *Candidate) bool { return other.Tick == nil })
		}
	}
}

// beginRun is called with the first confirmation of a term.
func (f *recordApplier) beginRun(c *Component) {
	j := c.job()
	if j == nil {
		return
	}
	t := tick{At: f.view.time, OncePer: j.Tick.OncePer}
	if k := f.group.Candidates[c.Term.Candidate]; k != nil && k.Tick != nil && k.Tick.OncePer != 0 {
		t = *k.Tick
		j.IsEarly = j.Confirmed != 0 && t.periodOf(t.At).Equal(j.usedPeriod(t))
	} else {
		j.IsEarly = false
	}
	j.Candidate, j.Confirmed, j.Began, j.Tick = c.Term.Candidate, f.record.Sequence, f.view.time, t
}

// endRun takes a reason for the end of the open term. After an orderly one the run has succeeded.
func (c *Component) endRun(reason string) {
	switch j, t := c.job(), c.Term; {
	case j == nil || !t.Confirmed || j.Failed == t.Epoch:
	case journal.IsFailure(reason):
		j.Failed, j.Failure = t.Epoch, t.Candidate+" "+truncate(reason)
	case reason == reasonExpired || reason == reasonLockLost:
		j.Failed, j.Failure = t.Epoch, t.Candidate+" lost its lease during its run, whose outcome is not known"
	default:
		j.Failed, j.Failure = 0, ""
	}
}

// keptUntil returns the time until which a job must not be forgotten, or it would run again too soon.
func (j *jobState) keptUntil() time.Time {
	if j == nil || j.Tick.OncePer == 0 {
		return time.Time{}
	}
	return j.usedPeriod(j.Tick).Add(time.Duration(j.Tick.OncePer))
}

func (d *decider) updateRunFailedAlert() {
	if j := d.component.job(); d.component.IsJob() && j.Failed != 0 {
		d.raiseAlert(alertRunFailed, j.Failed, func() string { return j.Failure })
		return
	}
	d.clearAlert(alertRunFailed, "a later run has succeeded, or the job is retired", 0)
}
