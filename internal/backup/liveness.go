package backup

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	// pollInterval is the time between two looks at a mark, or for a promotion.
	pollInterval = 500 * time.Millisecond

	// answerTimeout is the time for which a start waits for an answer of the archive.
	answerTimeout = 5 * time.Second

	// renewalMargin allows for a slow store and a failover between two renewals.
	renewalMargin = 3 * time.Second
	maxInterval   = 30 * time.Second
)

// Opener returns the archive at a location. It sends no request.
type Opener func(location string) (*segment.Archive, error)

// Absolute returns a location that does not depend on the working directory.
func Absolute(location string) string {
	if path, err := filepath.Abs(location); err == nil && location != "" && !blob.IsS3(location) {
		return path
	}
	return location
}

// patience is the time within which a living owner renews its mark.
func patience(m *segment.Mark) time.Duration {
	if m.Interval == 0 {
		return 0
	}
	return 2*min(time.Duration(m.Interval), maxInterval) + renewalMargin
}

func isFresh(m *segment.Mark) bool { return m.Interval != 0 && time.Since(m.Renewed) < patience(m) }

// Describe names the owner of a mark.
func Describe(m *segment.Mark) string {
	switch {
	case m.Number == 0:
		return "another journal"
	case m.Journal == "":
		return "two journals that have claimed it at once"
	case m.Instance == "":
		return m.Journal.Describe()
	}
	return fmt.Sprintf("%s, on the instance %.64q", m.Journal.Describe(), m.Instance)
}

// FindLiving returns a mark that is being renewed at one of the locations, or at the
// location from which such an archive was copied. It waits while a mark is fresh. A
// location that can't be read has none, since it may be lost with its journal. A URL is
// asked instead, see [probe].
func (open Opener) FindLiving(ctx context.Context, locations ...string) *segment.Mark {
	for i := 0; i < len(locations); i++ {
		if locations[i] == "" || slices.Contains(locations[:i], locations[i]) {
			continue
		}
		if isURL(locations[i]) {
			if m := probe(ctx, locations[i]); m != nil {
				return m
			}
			continue
		}
		a, err := open(locations[i])
		if err != nil {
			continue
		}
		m, isRenewed := watchMark(ctx, a)
		if isRenewed {
			m.Location = locations[i]
			return m
		}
		locations = append(slices.Clip(locations), m.Location)
	}
	return nil
}

func watchMark(ctx context.Context, a *segment.Archive) (_ *segment.Mark, isRenewed bool) {
	read := func() (*segment.Mark, error) {
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		return a.ReadMark(ctx)
	}
	first, err := read()
	if err != nil {
		return &segment.Mark{}, false
	}
	for start := time.Now(); isFresh(first) && time.Since(start) < patience(first) && sleep.For(ctx, pollInterval); {
		if m, err := read(); err == nil && !m.Renewed.Equal(first.Renewed) {
			return m, m.Interval != 0
		}
	}
	return first, false
}
