//go:build (long || servers) && !race

package main

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/virtual"
)

// TestLives plays the lives of services against a real journald, and compares journald's answers with
// the truth that each life has kept. JOURNALD_LIVES is their number, and by default there is one of
// each kind. Much of the cost is that of an idle journald, so many services share one.
//
// A subtest is named after its seed. To repeat TestLives/42, set JOURNALD_SEED=42. If it ran in the gate or
// in `make soak`, also set JOURNALD_LIVES=27, the number of lives that share a journald there.
func TestLives(t *testing.T) {
	kinds := slices.Sorted(maps.Keys(connections))
	livesPerSite := 3 * len(kinds)
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("JOURNALD_SEED"), fmt.Sprint(rand.Uint32())), 10, 64)
	require.NoError(t, err)
	count, err := strconv.Atoi(cmp.Or(os.Getenv("JOURNALD_LIVES"), fmt.Sprint(len(kinds))))
	require.NoError(t, err)
	for ; count > 0; count, seed = count-livesPerSite, seed+1 {
		virtual.Run(t, fmt.Sprint(seed), func(t *testing.T) {
			s := newSite(t, seed)
			for i := range min(count, livesPerSite) {
				s.addLife(kinds[i%len(kinds)], (*life).playEpisodes)
			}
			s.playLives(func(now int, random *rand.Rand) absence {
				from := now + leaderlessAfter + 2*interval + random.IntN(400)
				return absence{from: from, until: from + pick(random, 1, 4, 9, 25, 70), isKilled: pick(random, false, true)}
			})
		})
	}
}

// restarts returns the plan for orderly restarts of journald, which begin at these seconds.
func restarts(length int, seconds ...int) func(int, *rand.Rand) absence {
	return func(now int, _ *rand.Rand) absence {
		if i := slices.IndexFunc(seconds, func(second int) bool { return second > now }); i >= 0 {
			return absence{from: seconds[i], until: seconds[i] + length}
		}
		return absence{from: math.MaxInt, until: math.MaxInt}
	}
}

// A leader is lost shortly before an outage of journald, during it, or just after it, while others were lost earlier (rule Outage).
func TestLossesAroundAnOutage(t *testing.T) {
	for _, loss := range losses {
		virtual.Run(t, loss.name, func(t *testing.T) {
			s := newSite(t, 1)
			for _, kind := range []string{"campaign", "events", "guarded", "lease", "lock"} {
				for _, second := range []int{80, 88, 96, 98, 105, 128} {
					s.addLife(kind, func(l *life) {
						l.start()
						l.pass(second - l.now())
						loss.play(l)
						l.settle()
					})
				}
			}
			s.playLives(restarts(25, 100))
		})
	}
}

// The lock of a dead leader passes on during a restart that is too short to count as an outage.
func TestLockChangesDuringAHandover(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := newSite(t, 1)
		for second := 84; second <= 87; second++ {
			s.addLife("guarded", func(l *life) {
				l.start()
				l.pass(second - l.now())
				l.kill(l.holder)
				l.settle()
			})
		}
		s.playLives(restarts(1, 100))
	})
}

// A dead leader's last sign is passed on from one instance to the next, whenever the service returns.
func TestDeathBeforeSeveralRestarts(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := newSite(t, 1)
		for _, kind := range []string{"events", "lock"} {
			for i, back := range []int{110, 111, 130, 131, 150, 151, 190, 191} {
				s.addLife(kind, func(l *life) {
					l.pass(80 - l.now())
					leader := l.holder
					l.forEachPod(l.kill)
					if l.pass(back - l.now()); i%2 == 0 {
						l.restart(leader)
					}
					l.install()
				})
			}
		}
		s.playLives(restarts(2, 100, 120, 140))
	})
}

// The heartbeats that a restarted replica finds under its name are those of its dead predecessor, and no fork's.
func TestRestartAfterACrashPagesNobody(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := newSite(t, 1)
		s.addLife("locks", func(l *life) {
			l.scaleToOne()
			crashed := l.holder
			l.kill(crashed)
			l.pass(interval)
			l.restart(crashed)
			l.pass(leaderlessAfter)
		})
		s.playLives(restarts(0))
	})
}

// After a restart of journald, a dead leader can be unknown while its lease still runs.
func TestRouteAfterADeathAroundARestart(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		s := newSite(t, 1)
		for second := 98; second <= 108; second++ {
			s.addLife("campaign", func(l *life) {
				l.pass(second - l.now())
				l.forEachPod(l.kill)
				for range 2 * lockLife {
					l.pass(1)
					l.judgeTheRoute()
				}
			})
		}
		s.playLives(restarts(4, 100))
	})
}

var losses = []episode{
	{"a death", func(l *life) { l.kill(l.pods[0]) }},
	{"a term with a single report", func(l *life) {
		l.scaleToOne()
		l.start()
		l.stop(l.pods[0])
		l.pass(interval - 1)
		l.stop(l.pods[0])
		l.pass(3 * interval)
		l.start()
	}},
	{"a stop and a late start", func(l *life) {
		l.forEachPod(func(p *pod) { p.hasGivenUp = true })
		l.release()
		l.pass(12)
		l.start()
	}},
	{"an uninstall without a goodbye", func(l *life) {
		l.retire("uninstalled")
		l.forEachPod(l.kill)
		l.awaitNotice(noticedWithin)
		l.install()
	}},
}

// live plays the story, and calls awaitSecond to let time pass.
func (l *life) live(awaitSecond func(struct{}) bool) {
	l.awaitSecond = func() {
		if !awaitSecond(struct{}{}) {
			l.t.FailNow() // another life has ended the test
		}
	}
	l.install()
	l.play(l)
	for l.finished++; !l.isOver; {
		l.pass(1)
	}
}
