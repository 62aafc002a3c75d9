package query

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// describeTargets writes the part of `journald describe` about targets: the
// objects, such as ConfigMaps and znodes, in which clients look up the leader.
//
// journald normally writes ("pushes") the intended leader to a target. It only
// reads an observed target. A guarded target is published by another system,
// such as Flink, and journald watches it for a missing or outdated entry.
func describeTargets(line cli.LineWriter, c *api.Component, now time.Time) {
	for i := range c.TargetSpecs {
		spec := &c.TargetSpecs[i]
		t := c.Targets[spec.Name]
		switch observed := slices.Contains(c.ObservedTargets, spec.Name); {
		case t == nil && observed:
			line("Target "+spec.Name, "%s, observed only, not read yet", spec.Kind)
		case t == nil:
			line("Target "+spec.Name, "%s, nothing to publish yet", spec.Kind)
		case observed:
			line("Target "+spec.Name, "%s, observed only", spec.Kind)
			describeObserved(line, "leader", t)
		case t.Retired && t.Error != "":
			line("Target "+spec.Name, "%s, kept by the cleanup %s ago: %s", spec.Kind, cli.FormatAge(t.LastPush(), now), cli.Printable(t.Error))
		case t.Retired:
			line("Target "+spec.Name, "%s, deleted by the cleanup %s ago", spec.Kind, cli.FormatAge(t.LastPush(), now))
		default:
			describeWritten(line, spec, c.Intent, t, now)
		}
	}
}

// describeWritten describes a target that is expected to show the intent, the
// leader info that clients should see. intent is nil until a leader has
// confirmed its address.
func describeWritten(
	line cli.LineWriter, spec *journal.Target, intent *view.Intent, t *view.Target, now time.Time,
) {
	state := cmp.Or(t.State, view.Pending)
	switch {
	case !t.OutSince.IsZero():
		state += ", out of sync for " + cli.FormatAge(t.OutSince, now)
	case !t.SyncSince.IsZero():
		state += " for " + cli.FormatAge(t.SyncSince, now)
	case intent == nil:
		state = "nothing to publish yet"
	}

	line("Target "+spec.Name, "%s, %s", spec.Kind, state)
	describeObserved(line, "shows", t)
	if spec.Guarded {
		describeGuarded(line, t, now)
		return
	}

	if t.Adopts {
		line("  owner", "journal %s, until a leader of this journal is written", cli.Printable(t.Owner))
	} else if owner := t.OtherJournal(); owner != "" {
		line("  owner", "journal %s", cli.Printable(owner))
	}
	line("  pushed", "%s", pushedText(intent, t))
	if t.Error != "" {
		line("  last error", "%s", failureText(t, now))
	}
	line("  drifted", "%s", cli.Plural(t.DriftTotal, "time"))
}

// describeGuarded describes a target that another system writes.
func describeGuarded(line cli.LineWriter, t *view.Target, now time.Time) {
	switch {
	case !t.ErasedAt.IsZero():
		line("  unpublished", "for %s, while %s holds the lock",
			cli.FormatAge(t.ErasedAt, now), cli.Printable(t.Holder))
	case isContentKnown(t) && t.Entry != nil && t.Holder == "":
		line("  lock", "not held: the entry is out of date")
	}
	if t.Error != "" {
		line("  last error", "%s", failureText(t, now))
	}
}

// describeObserved describes the last known content of a target, under the
// label key.
func describeObserved(line cli.LineWriter, key string, t *view.Target) {
	if !isContentKnown(t) {
		line("  "+key, "unknown")
		return
	}

	text := fmt.Sprintf("%s, at revision %d", leaderText(t.Entry), t.Revision)
	if t.Fence != 0 {
		text += fmt.Sprintf(" with sequence %d", t.Fence)
	}

	line("  "+key, "%s", text)
	if t.Holder != "" {
		line("  lock", "held by %s", cli.Printable(t.Holder))
	}
	if len(t.Participants) > 0 {
		line("  participants", "%s", cli.Printable(strings.Join(t.Participants, ", ")))
	}
}

// isContentKnown reports whether a revision of the target has been seen.
func isContentKnown(t *view.Target) bool { return t.Revision != 0 }

// unwrittenText names the targets that were never written, so that they don't
// show the leader.
func unwrittenText(c *api.Component) string {
	var names []string
	for i := range c.TargetSpecs {
		spec := &c.TargetSpecs[i]
		t := c.Targets[spec.Name]
		writtenByJournald := !spec.Guarded && !slices.Contains(c.ObservedTargets, spec.Name)
		if writtenByJournald && (t == nil || isUnwritten(t)) {
			names = append(names, spec.Name)
		}
	}

	if len(names) == 0 {
		return ""
	}
	return "; never written to " + strings.Join(names, ", ")
}

// isUnwritten reports whether it is certain that no write has reached the
// target. An unanswered write (the state Unclear) may have been applied.
func isUnwritten(t *view.Target) bool { return t.Pushed == 0 && t.State != view.Unclear }

// pushedText describes the last successful write, and whether another is due.
func pushedText(intent *view.Intent, t *view.Target) string {
	text := "nothing yet"
	switch {
	case t.Pushed != 0:
		text = fmt.Sprintf("record %d, %s", t.Pushed, leaderText(t.Shows))
	case isUnwritten(t):
		text = "never"
	}

	switch {
	case intent != nil && intent.FromBackup:
		return text + "; nothing is written until there is news of this election"
	case intent != nil && t.Pushed == intent.Sequence && !t.Due:
		return text + ", which is the newest"
	case intent != nil && t.Due:
		return fmt.Sprintf("%s; record %d is due", text, intent.Sequence)
	}
	return text
}

// failureText describes the last failed write. Attempts counts only the writes
// of the newest intent, so zero means that the error is from an older one.
func failureText(t *view.Target, now time.Time) string {
	if t.Attempts == 0 {
		return cli.Printable(t.Error) + " (before the newest intent)"
	}
	return fmt.Sprintf("attempt %d failed%s: %s",
		t.Attempts, retryText(t.Permanent, t.FailedAt, t.RetryAfter, now),
		cli.Printable(t.Error))
}
