package api

import (
	"fmt"
	"strings"
	"time"

	"github.com/leadership-journal/journald/view"
)

// Remarks returns a short phrase for each thing about the component that needs
// an operator's attention: alerts, a leader that is stepping down, and targets
// that are out of sync. The command line and the web page show them beside the
// row. A healthy component has none.
func (r *ComponentRow) Remarks() []string {
	var remarks []string
	for _, a := range r.Alerts {
		remarks = append(remarks, AlertLabel(a)+": "+a.Reason)
	}
	if r.Mute != nil {
		remarks = append(remarks, DescribeMute(r.Mute))
	}
	if y := r.Yield; y != nil {
		remarks = append(remarks, "told to step down"+withPrefix(" for ", y.To)+": "+y.Reason)
	}
	if r.Released {
		remarks = append(remarks, "released: the holder has stopped")
	}
	if r.Availability == view.NotKnown && r.Cause != "" {
		remarks = append(remarks, "not known: "+r.Cause)
	} else if r.Cause != "" && r.Unhealthy == "" {
		remarks = append(remarks, r.Cause)
	}
	if r.Unheard {
		remarks = append(remarks, "last heard at "+formatTime(r.LastHeard))
	}
	if r.Unhealthy != "" {
		remarks = append(remarks, r.Candidate+" is unhealthy: "+r.Unhealthy)
	}
	if r.UnfitStandbys != "" {
		remarks = append(remarks, r.UnfitStandbys)
	}
	if r.LastHolder != "" {
		remarks = append(remarks, "last held by "+r.LastHolder)
	}
	for _, t := range r.Targets {
		if t.State != "in-sync" && t.State != "observed" {
			remarks = append(remarks, t.Name+" "+t.State)
		}
	}
	return remarks
}

// Remarks returns a short phrase for a pause, a mute and each alert of the group.
func (g *GroupRow) Remarks() []string {
	var remarks []string
	if g.Paused {
		remarks = append(remarks, "paused"+formatUntil(g.PausedTill, "it is resumed"))
	}
	if g.Mute != nil {
		remarks = append(remarks, DescribeMute(g.Mute))
	}
	for _, a := range g.Alerts {
		remarks = append(remarks, AlertLabel(a)+": "+a.Reason)
	}
	return remarks
}

// Remarks describes the reasons for which a candidate can't be elected, and the
// failure of its health check.
func (c *CandidateRow) Remarks() []string {
	var remarks []string
	addIf := func(condition bool, format string, args ...any) {
		if condition {
			remarks = append(remarks, fmt.Sprintf(format, args...))
		}
	}

	addIf(!c.Joined, "not joined")
	addIf(c.Lapsed, "lapsed")
	addIf(c.Excluded, "excluded%s", formatUntil(c.ExcludedUntil, "it is included"))
	addIf(c.HeldDown, "held down%s", formatUntil(c.HeldDownUntil, "it passes"))
	addIf(!c.SilentSince.IsZero(), "silent since %s", formatTime(c.SilentSince))
	addIf(len(c.YieldingComponents) > 0, "told to step down in %s", strings.Join(c.YieldingComponents, ","))
	addIf(len(c.StoppingComponents) > 0, "has not reported that it stopped %s", strings.Join(c.StoppingComponents, ","))
	addIf(c.CheckFailures > 0, "%s: %s", c.FailingCheck, c.FailureReason)
	return remarks
}

// AlertLabel returns the name of an alert, with a mark if it is muted.
func AlertLabel(a view.Alert) string {
	if a.IsMuted() {
		return a.Name + "(muted)"
	}
	return a.Name
}

// DescribeMute tells who has announced maintenance, until when and why.
func DescribeMute(m *view.Mute) string {
	return "muted until " + formatTime(m.Until) + " by " + m.Actor + ": " + m.Reason
}

// HealthSummary describes the candidate's health, with the number of failures
// in a row.
func (c *CandidateRow) HealthSummary() string {
	if c.CheckFailures == 0 {
		return c.Health
	}
	return fmt.Sprintf("%s (%d failed)", c.Health, c.CheckFailures)
}

// formatUntil describes when a state ends: at the given time or, if that is
// zero, with the given event.
func formatUntil(at time.Time, event string) string {
	if at.IsZero() {
		return " until " + event
	}
	return " until " + formatTime(at)
}

func formatTime(at time.Time) string { return at.UTC().Format(time.RFC3339) }

// withPrefix returns prefix+text, or "" if text is empty.
func withPrefix(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}
