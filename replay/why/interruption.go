package why

import (
	"time"

	"github.com/leadership-journal/journald/view"
)

// addInterruption warns that the rest of the answer may be outdated, if journald
// has lost sight of the election or of its leader.
func (b *answerBuilder) addInterruption() {
	if since := b.group.UnobservedSince(b.component); !since.IsZero() {
		cause := "the election has not been observed"
		if i := b.component.OpenInterruption(); i != nil {
			cause = i.Reason + ","
		}
		b.addPoint("leader", nil, "The leader is unknown: %s since %s. The last known state follows.", cause, formatTime(since))
	} else if t := b.component.Term; t != nil {
		if since := b.inquiry.Liveness.UnprovenSince(b.group, t, b.inquiry.Now); !since.IsZero() {
			b.addPoint("leader", nil, "The leader is unknown: no renewal was seen since %s. The last known state follows.", formatTime(since))
		}
	}
}

// addDowntime adds the present time without a leader, or the one before the
// present term.
func (b *answerBuilder) addDowntime() {
	c, last := b.component, b.component.LastEndedTerm()
	switch {
	case c.HasEnded():
		b.addPoint("downtime", nil, "The election has ended at %s, and needs no leader.", formatTime(c.Handover.EndedAt))
	case !b.group.UnobservedSince(c).IsZero():
	case !c.LeaderlessSince.IsZero():
		b.addPoint("downtime", nil, "Nobody is known to have worked as the leader since %s.", formatTime(c.LeaderlessSince))
	case c.Term != nil && last != nil && last.Until != 0 && c.Term.Began != 0:
		gap := view.Period{Since: last.Period().Until, Until: c.LeaderlessUntil(b.AsOf)}
		known := b.group.ObservedDuration(c, gap).Round(time.Millisecond)
		if known < gap.Until.Sub(gap.Since).Round(time.Millisecond) {
			b.addPoint("downtime", nil, "The downtime before that is not known, since the election was not observed.")
		} else if known >= time.Second {
			b.addPoint("downtime", nil, "Before that, nobody is known to have led for %s, from %s.", known, formatTime(gap.Since))
		}
	}
}
