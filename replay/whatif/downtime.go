package whatif

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// downtime is that of one component in the journal, with the part that the other policy would have avoided.
//
// A simulation knows no crashes and no outages of journald for leaders that only it has elected, so its own
// downtime would flatter every policy. The recorded gaps therefore stand, except where the other policy
// acts in the same situation: it keeps a leader that was told to step down, or elects one sooner.
type downtime struct {
	track             tracker.Track
	recorded, avoided time.Duration
	lastCredit        time.Duration
	// ledFrom has the time at which the baseline and the alternative have ended the present gap by themselves.
	ledFrom [2]time.Time
}

// downtimes has them by group and component. That of a group has its unknown times.
type downtimes map[[2]string]*downtime

func (all downtimes) of(group, component string) *downtime {
	key := [2]string{group, component}
	if all[key] == nil {
		all[key] = &downtime{}
	}
	return all[key]
}

// follow takes a record of the journal.
func (all downtimes) follow(s *tracker.Step) {
	if s.ClockStep != nil {
		for _, d := range all {
			d.track.Redate(s.ClockStep)
		}
	}
	if _, ok := s.Record.Event.Data.(*journal.Takeover); ok {
		for _, d := range all {
			d.ledFrom = [2]time.Time{} // no policy helps while journald is unavailable
		}
	}
	if s.Interruption() != nil {
		all.of(s.Group.Name, "").track.UpdateGroup(s)
	}
	for _, c := range s.Components() {
		d := all.of(s.Group.Name, c.Name)
		if gap := d.track.Update(s, c).Gap; gap != nil {
			group := &all.of(s.Group.Name, "").track
			d.credit(group, *gap)
			d.recorded += d.track.Downtime(group, d.track.Settle())
		}
		if state, _ := s.Group.LastKnownAvailability(c); state != view.Down {
			d.ledFrom = [2]time.Time{}
		}
	}
}

// credit counts the part of a gap in which only the alternative had a leader.
func (d *downtime) credit(group *tracker.Track, gap tracker.Period) {
	if baseline, alternative := tracker.Nanos(d.ledFrom[0]), tracker.Nanos(d.ledFrom[1]); alternative != 0 {
		gap.Since, gap.Until = max(gap.Since, alternative), min(gap.Until, cmp.Or(baseline, gap.Until))
		d.lastCredit = d.track.Downtime(group, []tracker.Period{gap})
		d.avoided += d.lastCredit
	}
}

// notePostponed takes the credit for a failover back if the alternative orders it after all.
func (all downtimes) notePostponed(was, would []namedDecision) {
	for _, decision := range would {
		if decision.Kind == "yield" && !slices.ContainsFunc(was, decision.isSimultaneous) {
			group, component, _ := strings.Cut(decision.componentName, "/")
			d := all.of(group, component)
			d.avoided, d.lastCredit, d.ledFrom = d.avoided-d.lastCredit, 0, [2]time.Time{}
		}
	}
}

// finish returns the totals up to a time, by GROUP/COMPONENT.
func (all downtimes) finish(end time.Time) map[string]Leaderless {
	totals := map[string]Leaderless{}
	for key, d := range all {
		periods := d.track.All(tracker.Nanos(end), tracker.Present{})
		if len(periods) == 0 {
			continue
		}
		group := &all.of(key[0], "").track
		d.credit(group, periods[len(periods)-1])
		was := d.recorded + d.track.Downtime(group, periods)
		totals[key[0]+"/"+key[1]] = Leaderless{Was: policy.Duration(was), Would: policy.Duration(max(was-d.avoided, 0))}
	}
	return totals
}
