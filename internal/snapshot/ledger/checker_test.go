//go:build long || servers

package ledger_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// changedLog returns another journal than is stored.
type changedLog struct {
	journal.Log
	change func(*journal.Record)
	drop   uint64 // omit this record
	last   uint64 // omit all records after this one; 0: none
}

func (l *changedLog) Follow(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return l.Log.Follow(ctx, from, func(all []journal.Record) error {
		var shown []journal.Record
		for _, r := range all {
			if l.change != nil {
				l.change(&r)
			}
			if r.Sequence != l.drop {
				shown = append(shown, r)
			}
		}
		return fn(shown)
	})
}

func (l *changedLog) Last(ctx context.Context) (uint64, error) {
	last, err := l.Log.Last(ctx)
	if l.last > 0 {
		last = min(last, l.last)
	}
	return last, err
}

// flipBit changes a bit in one record.
func flipBit(sequence uint64) func(*journal.Record) {
	return func(r *journal.Record) {
		if r.Sequence == sequence {
			r.Raw = []byte(string(r.Raw))
			r.Raw[len(r.Raw)/2] ^= 1
		}
	}
}

func (w *testLedger) newChecker(log journal.Log) *ledger.Checker {
	w.t.Helper()
	c, err := ledger.NewChecker(ledger.CheckerOptions{Store: w.store, Log: log, Rate: 1_000_000, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(w.t, err)
	return c
}

// Somebody without the key can change a record and its tile, but not the signed
// checkpoint.
func TestCheckerFindsChangedTiles(t *testing.T) {
	w := newTestLedger(t)
	w.appendEvents(900)
	w.seal()
	log := &changedLog{Log: w.log, change: flipBit(300)}
	records := w.readAll()
	log.change(&records[299])
	leaf := seal.Leaf(&records[299])
	w.rewriteBucket(func(subject string, value []byte) []byte {
		if strings.HasSuffix(subject, ".tile.0.1") {
			copy(value[(300-257)*32:], leaf[:])
		}
		return value
	})
	err := w.newChecker(log).Run(t.Context())
	require.ErrorIs(t, err, journal.ErrHole)
	require.ErrorContains(t, err, "the first 900 records: this is not what was sealed")

	_, err = ledger.NewProver(w.store).ProveRecord(t.Context(), must(w.store.Newest(t.Context())), 900, 5)
	require.ErrorIs(t, err, seal.ErrAltered)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A missing tile is stored again if the records match the checkpoint.
func TestCheckerRestoresTiles(t *testing.T) {
	w := newTestLedger(t)
	w.appendEvents(900)
	w.seal()
	w.rewriteBucket(func(subject string, value []byte) []byte {
		if strings.HasSuffix(subject, ".tile.0.1") {
			return nil
		}
		return value
	})
	require.NoError(t, w.newChecker(w.log).Check(t.Context()))
	w.checkNewest(900)
}

func TestCheckerWithoutSeals(t *testing.T) {
	w := newTestLedger(t)
	require.NoError(t, w.newChecker(w.log).Check(t.Context()))
	w.appendEvents(10)
	require.NoError(t, w.newChecker(w.log).Check(t.Context()))
}

// Run returns a raised error at once. Without one it waits until its context
// ends.
func TestCheckerReturnsReportedDamage(t *testing.T) {
	w := newTestLedger(t)
	w.appendEvents(900)
	w.seal()
	c, err := ledger.NewChecker(ledger.CheckerOptions{Store: w.store, Log: w.log, Rate: 1, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	c.ReportDamage(journal.ErrHole)
	c.ReportDamage(journal.ErrFull)
	require.ErrorIs(t, c.Run(t.Context()), journal.ErrHole)

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	require.NoError(t, c.Run(ctx))
}

func TestDamagedCheckpoint(t *testing.T) {
	w := newTestLedger(t)
	w.appendEvents(10)
	w.seal()
	valid := must(w.store.Newest(t.Context()))
	for name, damage := range map[string]func(map[string]any){
		"no note":      func(m map[string]any) { delete(m, "note") },
		"another note": func(m map[string]any) { m["note"] = strings.Replace(string(valid.Note), "\n10\n", "\n11\n", 1) },
		"no tail":      func(m map[string]any) { delete(m, "tail") },
	} {
		t.Run(name, func(t *testing.T) {
			w.rewriteBucket(func(subject string, value []byte) []byte {
				if !strings.HasSuffix(subject, ".checkpoint") {
					return value
				}
				m := map[string]any{}
				require.NoError(t, json.Unmarshal(value, &m))
				m["note"], m["key"] = string(valid.Note), valid.Key
				m["tail"] = valid.Tail
				damage(m)
				return must(json.Marshal(m))
			})
			_, err := w.store.Newest(t.Context())
			require.ErrorContains(t, err, "read the newest checkpoint in the bucket seals")
		})
	}
}

func FuzzParseSigned(f *testing.F) {
	f.Add([]byte(`{"note":"journald/j-1\n1\nQ0veN8Q8LcivcPfybpSLi6M3det9lWQ+kx5Uzgxp3To=\n\n— journald/j-1 LgcotA==\n","key":"a+b+c","tail":""}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		signed, err := ledger.ParseSigned(value)
		if err == nil {
			require.Len(t, signed.Tail, int(signed.Size%seal.TileWidth)*32)
		}
	})
}
