//go:build servers && !race

package ledger_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestCheckerFindsChangedRecords(t *testing.T) {
	w := newTestLedger(t)
	w.appendEvents(900)
	w.seal()
	later := func(r *journal.Record) {
		if r.Sequence == 300 {
			r.Time = r.Time.Add(1)
		}
	}
	moved := func(r *journal.Record) {
		if r.Sequence == 301 {
			r.Subject = strings.Replace(r.Subject, "web", "wed", 1)
		}
	}
	for name, c := range map[string]struct {
		log  journal.Log
		want string
	}{
		"the first":                    {&changedLog{Log: w.log, change: flipBit(1)}, "record 1: this is not what was sealed"},
		"a byte":                       {&changedLog{Log: w.log, change: flipBit(300)}, "record 300: "},
		"a time":                       {&changedLog{Log: w.log, change: later}, "record 300: "},
		"a subject":                    {&changedLog{Log: w.log, change: moved}, "record 301: "},
		"one after the last full tile": {&changedLog{Log: w.log, change: flipBit(890)}, "record 890: "},
		"one is missing":               {&changedLog{Log: w.log, drop: 300}, "300 to 300 are missing"},
		"the end is missing":           {&changedLog{Log: w.log, last: 880}, "881 to 900 are missing, which were sealed"},
	} {
		t.Run(name, func(t *testing.T) {
			err := w.newChecker(c.log).Run(t.Context())
			require.ErrorIs(t, err, journal.ErrHole)
			require.ErrorContains(t, err, c.want)
			require.ErrorContains(t, err, "remove the stream KV_seals", "the advice")
		})
	}
	require.NoError(t, w.newChecker(w.log).Check(t.Context()))
	require.NoError(t, w.newChecker(&changedLog{Log: w.log, change: flipBit(901)}).Check(t.Context()), "the record is not sealed yet")
}
