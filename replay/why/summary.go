package why

import (
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal/words"
)

// Lines returns the points for a reader, with short names and times. With withAges
// a state that lasts is followed by its age at the time now.
func (a *Answer) Lines(now time.Time, withAges bool) (lines []string) {
	for _, p := range a.Points {
		text := p.Says
		if withAges && !p.Since.IsZero() {
			text = strings.TrimSuffix(text, ".") + ", " + words.Ago(now.Sub(p.Since)) + "."
		}
		lines = append(lines, words.ShortenTimes(text, now))
	}
	return words.ShortenIDs(lines)
}

// Summary returns the sentences about the change of the leader, for a message that
// has no room for the rest.
func (a *Answer) Summary() string {
	var change Answer
	for _, p := range a.Points {
		if p.About == "leader" || p.About == "previous" || p.About == "downtime" {
			change.Points = append(change.Points, p)
		}
	}
	return strings.Join(change.Lines(a.AsOf, false), " ")
}
