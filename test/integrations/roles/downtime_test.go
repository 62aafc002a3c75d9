//go:build servers && linux

package roles_test

import (
	"context"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/wait"
)

const (
	period    = time.Second            // of the agents' queries
	queryTime = 300 * time.Millisecond // that a query or a client's attempt may take
)

// accuracy is the range of journald's downtime minus the true one. An agent sees its program's promotion up to a period late.
type accuracy struct{ from, to time.Duration }

var (
	noticed   = accuracy{-period, period} // the former leader's agent sees the end up to a period late, too
	unnoticed = accuracy{0, 2 * period}   // the downtime counts from the last report, up to a period before the end
)

// failOver compares the downtime that a client sees with journald's.
func (s *site) failOver(episode string, a accuracy, begin, end func(*host)) {
	s.t.Helper()
	former := s.settle()
	downtime := s.awaitSuccessor(former, func() { begin(former) })
	least, most := (downtime + a.from - queryTime - s.slowerQuery).Seconds(), (downtime + a.to + queryTime).Seconds()
	var why struct {
		Downtime float64 `json:"downtimeSeconds"`
	}
	slowly.Until(s.t, "the downtime of "+episode+" is about "+downtime.String(), func() bool {
		s.get(s.path()+"/why", &why)
		return why.Downtime >= least
	}, wait.Last(&why))
	s.t.Logf("%s: a client could not work for %.1f s, and journald says %.1f s", episode, downtime.Seconds(), why.Downtime)
	require.LessOrEqual(s.t, why.Downtime, most)
	end(former)
	s.settle()
	s.requirePages(episode)
}

// awaitSuccessor has a client try each host during a fault. It waits until journald shows
// the next host that serves, and returns the time for which none did.
func (s *site) awaitSuccessor(former *host, fault func()) time.Duration {
	s.t.Helper()
	var clients sync.WaitGroup
	defer clients.Wait()
	ctx, stop := context.WithCancel(s.t.Context())
	defer stop()
	var next *host
	var once sync.Once
	var firstServed time.Time
	lastServed := time.Now()
	for _, h := range s.hosts {
		clients.Go(func() {
			for ticks := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-ticks {
				switch serves := s.serves(h); {
				case serves && h == former:
					lastServed = time.Now()
				case serves:
					once.Do(func() { next, firstServed = h, time.Now() })
					stop()
				}
			}
		})
	}
	if fault(); s.promote != nil {
		s.promote(former)
	}
	slowly.Until(s.t, "another host serves", func() bool { return ctx.Err() != nil })
	clients.Wait()
	slowly.Until(s.t, "journald shows "+next.name, func() bool { l := s.leader(); return l.State == "confirmed" && l.Candidate == next.name })
	return max(firstServed.Sub(lastServed), 0)
}
