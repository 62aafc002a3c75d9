package model

import (
	"time"

	"github.com/leadership-journal/journald/policy"
)

// updateUnfitWins follows the terms that candidates win while they fail their checks (rule UnfitWinner).
func (m *Model) updateUnfitWins(c *component) {
	t := c.term
	if t != nil && t.epoch == m.sequence && t.wasFailing {
		wins := c.unfitWins[t.Candidate]
		if len(wins) > 0 && m.hasTimedOut(wins[len(wins)-1], m.policy.Health.Window) {
			wins = nil
		}
		if c.unfitWins == nil {
			c.unfitWins = map[string][]time.Time{}
		}
		c.unfitWins[t.Candidate] = append(wins, m.now)
	}
	if c.hasEnded {
		c.unfitWins = nil
	} else if m.isLed(c) && m.candidate(t.Candidate).health == "pass" && !m.candidate(t.Candidate).lastHealthRunFailed() {
		delete(c.unfitWins, t.Candidate)
	}
}

func (m *Model) hasUnfitWinner(c *component) bool {
	for _, wins := range c.unfitWins {
		last, quiet := wins[len(wins)-1], min(policy.Duration(time.Minute), m.policy.Health.HoldDown)
		for i := 1; i < len(wins); i++ {
			quiet = max(quiet, 2*policy.Duration(wins[i].Sub(wins[i-1])))
		}
		end := last.Add(time.Duration(min(quiet, m.policy.Health.Window)))
		isOver := !m.now.Before(end) && (m.takeoverAt.Before(last) || m.hasElapsed(m.takeoverAt, m.policy.LeaderlessAfter))
		if len(wins) >= 3 && last.Sub(wins[0]) >= time.Duration(m.policy.LeaderlessAfter) && !isOver {
			return true
		}
	}
	return false
}
