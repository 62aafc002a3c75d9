//go:build !race

package scenario

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"encoding/json/jsontext"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/journal"
)

// waiting returns a scenario in which time passes after each step, in pieces.
func waiting(s *Scenario, pieces int, each time.Duration) *Scenario {
	waits := *s
	waits.steps = nil
	for _, one := range s.steps {
		waits.steps = append(waits.steps, one)
		for range pieces {
			waits.steps = append(waits.steps, step{one.number, "advance", jsontext.Value(fmt.Sprintf("%q", each))})
		}
	}
	return &waits
}

// journalOf returns all records of a run, and the error that ended it.
func journalOf(ctx context.Context, s *Scenario) (records []journal.Record, err error) {
	err = Run(ctx, s, Options{
		Quick: true, Done: func(int, error) {},
		Record: func(r *journal.Record) { records = append(records, *r) },
	})
	return records, errors.Unwrap(err) // without the step
}

// requireSameJournal runs a scenario with long waits and with many short ones,
// none of which is long enough to skip a renewal.
func requireSameJournal(ctx context.Context, t require.TestingT, s *Scenario) {
	skipped, skippedErr := journalOf(ctx, waiting(s, 1, 10*time.Minute))
	every, everyErr := journalOf(ctx, waiting(s, 30, 20*time.Second))
	require.Equal(t, everyErr, skippedErr, string(s.text))
	require.Len(t, skipped, len(every), string(s.text))
	for i := range every {
		require.Equal(t, every[i].Time, skipped[i].Time, "record %d of\n%s", i+1, s.text)
		require.Equal(t, string(every[i].Raw), string(skipped[i].Raw), "record %d of\n%s", i+1, s.text)
	}
}

func TestSkippedRenewalsChangeNothingInRandomElections(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := &electorate{t: t, incarnations: map[string]int{}}
		g.begin(Options{Backend: simulated{}})
		defer func() { require.NoError(t, g.w.close()) }()
		g.join()
		for range rapid.IntRange(1, 15).Draw(t, "steps") {
			g.step()
		}
		s, err := Parse([]byte(g.out.String()))
		require.NoError(t, err)
		requireSameJournal(t.Context(), t, s)
	})
}

func TestAdvanceEndsWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s, err := Parse([]byte("name: refused\nsteps:\n" +
		"  - fail: {target: cm, error: unavailable, times: 1000000}\n" +
		"  - grant: {component: c, candidate: k, session: S1}\n" +
		"  - confirm: {component: c, session: S1, address: a}\n" +
		"  - advance: 8760h\n"))
	require.NoError(t, err)
	records := 0
	err = Run(ctx, s, Options{Quick: true, Record: func(*journal.Record) {
		if records++; records == 50 {
			cancel()
		}
	}})
	require.ErrorIs(t, err, context.Canceled)
	require.Less(t, records, 60)
}
