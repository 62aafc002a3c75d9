package projector

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// scanProbe is the bucket of positions, and the guarded target of each leader, so it sees each step of a scan.
type scanProbe struct {
	jetstream.KeyValue
	atLeader func()
	saves    int
}

func (s *scanProbe) LastRenewal(string) time.Time { s.atLeader(); return time.Now() }

func (s *scanProbe) Put(context.Context, string, []byte) (uint64, error) { s.saves++; return 1, nil }

// activeWith returns an active projector that does not run, with some leaders.
func activeWith(leaders int, probe *scanProbe) *Projector {
	p := &Projector{core: NewCore(Options{}), startedAt: time.Now(), cfg: Config{
		Alive: struct{ Heartbeats }{}, Positions: observer.NewPositionsInBucket(probe), Logger: slog.New(slog.DiscardHandler),
	}}
	v := p.core.View()
	for i := range leaders {
		name := fmt.Sprint("c", i)
		for _, data := range []journal.Data{
			&journal.Grant{Candidate: "a", Session: "s"}, &journal.Confirm{Candidate: "a", Session: "s", Address: "a", Attempt: 1},
		} {
			v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: time.Now(), Event: journal.Event{Group: "g", Component: name, Data: data}})
		}
		v.Component("g", name).Targets = map[string]*view.Target{"lock": {}}
	}
	p.guardedTargets.Store(targetKey{"g", "lock"}, probe)
	p.core.active = true
	return p
}

func TestTheScanOfSignsLetsChangesIn(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Core)
		saves  int
	}{
		"a record":     {func(*Core) {}, 1},
		"a step-down":  {func(c *Core) { c.active = false }, 0},
		"a new period": {func(c *Core) { c.takeoverSequence++ }, 0},
	} {
		probe := &scanProbe{}
		p := activeWith(2*signsAtOnce, probe)
		var writer sync.WaitGroup
		var scanned, changedAfter int
		probe.atLeader = func() {
			if scanned++; scanned == 1 {
				writer.Go(func() { p.withLock(func() { tc.change(p.core); changedAfter = scanned }) })
				for p.mu.TryRLock() { // until the writer waits
					p.mu.RUnlock()
					runtime.Gosched()
				}
			}
		}
		p.syncActivity(t.Context(), true, time.Minute)
		writer.Wait()
		require.LessOrEqual(t, changedAfter, signsAtOnce, name)
		require.Equal(t, tc.saves, probe.saves, name)
	}
}

func TestASlowScanIsRepeatedRarelyAfterABreak(t *testing.T) {
	for scanTakes, saves := range map[time.Duration]int{0: 12, 500 * time.Millisecond: 3} {
		synctest.Test(t, func(t *testing.T) {
			probe := &scanProbe{atLeader: func() { <-time.After(scanTakes) }}
			p := activeWith(1, probe)
			p.core.breaks = view.Breaks{{Until: time.Now()}}
			ctx, cancel := context.WithTimeout(t.Context(), 12700*time.Millisecond)
			defer cancel()
			p.shareActivity(ctx)
			require.Equal(t, saves, probe.saves, scanTakes)
		})
	}
}
