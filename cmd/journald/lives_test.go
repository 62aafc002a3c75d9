//go:build !race

package main

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/virtual"
)

// TestLives plays the lives of services against a real journald, and compares journald's answers with
// the truth that each life has kept. JOURNALD_LIVES is their number. Most of the cost is that
// of an idle journald, so many services share one.
func TestLives(t *testing.T) {
	const livesPerSite = 25
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("JOURNALD_SEED"), fmt.Sprint(rand.Uint32())), 10, 64)
	require.NoError(t, err)
	count, err := strconv.Atoi(cmp.Or(os.Getenv("JOURNALD_LIVES"), "10"))
	require.NoError(t, err)
	kinds := slices.Sorted(maps.Keys(connections))
	for ; count > 0; count, seed = count-livesPerSite, seed+1 {
		virtual.Run(t, fmt.Sprint(seed), func(t *testing.T) {
			s := newSite(t, seed)
			for i := range min(count, livesPerSite) {
				s.addLife(kinds[i%len(kinds)], (*life).playEpisodes)
			}
			s.playLives(func(now int, random *rand.Rand) (from, until int) {
				from = now + noticedWithin + random.IntN(300)
				return from, from + []int{1, 4, 9, 25, 70}[random.IntN(5)]
			})
		})
	}
}

// A leader is lost shortly before an outage of journald, during it, or just after it, while others were lost earlier (rule Outage).
func TestLossesAroundAnOutage(t *testing.T) {
	for _, loss := range losses {
		virtual.Run(t, loss.name, func(t *testing.T) {
			s := newSite(t, 1)
			for _, kind := range slices.Sorted(maps.Keys(connections)) {
				for _, second := range []int{80, 88, 96, 98, 105, 128} {
					s.addLife(kind, func(l *life) {
						l.start()
						l.pass(second - l.now())
						loss.play(l)
						l.settle()
					})
				}
			}
			s.playLives(func(now int, _ *rand.Rand) (from, until int) { return 10*now + 100, 10*now + 125 })
		})
	}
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
		s.playLives(func(now int, _ *rand.Rand) (from, until int) { return 10*now + 100, 10*now + 104 })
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
		l.end, l.isEndUnannounced = "uninstalled", true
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

// playEpisodes plays all episodes in a random order.
func (l *life) playEpisodes() {
	for _, i := range l.random.Perm(len(episodes)) {
		l.note("%s", episodes[i].name)
		l.passBetween(1, 10)
		l.awaitLeader()
		episodes[i].play(l)
		l.settle()
	}
	l.rest()
}

// episode is a story that begins and ends with a working leader.
type episode struct {
	name string
	play func(*life)
}

var episodes = []episode{
	{"a rollout", func(l *life) {
		for _, old := range slices.Clone(l.pods) {
			l.start()
			l.passBetween(2, 8)
			l.replace(old)
			l.passBetween(2, 8)
		}
	}},
	{"the leader is killed", func(l *life) {
		l.kill(l.holder)
		l.passBetween(1, 20)
		l.start()
	}},
	{"all pods are killed", func(l *life) {
		l.forEachPod(l.kill)
		l.passBetween(10, 120)
		l.start()
	}},
	{"a standby is killed", func(l *life) {
		standby := l.start()
		l.passBetween(10, 40)
		l.kill(standby)
		if l.passBetween(1, 60); l.random.IntN(2) == 0 {
			l.start()
		}
	}},
	{"a crash loop before the confirmation", func(l *life) {
		l.forEachPod(l.kill)
		for range 3 + l.random.IntN(3) {
			p := l.start()
			p.cannotStart = true
			l.passBetween(15, 25)
			l.kill(p)
		}
		l.start()
	}},
	{"the leader gives up and never contends again", func(l *life) {
		l.scaleToOne()
		stuck := l.holder
		stuck.hasGivenUp = true
		l.release()
		l.passBetween(20, 120)
		l.start()
		l.pass(interval)
		l.stop(stuck)
	}},
	{"scaling up", func(l *life) { l.start(); l.start() }},
	{"scaling down", (*life).scaleToOne},
	{"scaling to zero", func(l *life) { l.retire("scaled to zero") }},
	{"an uninstall", func(l *life) { l.retire("uninstalled") }},
	{"the job ends", func(l *life) { l.retire("finished") }},
	{"an uninstall without a goodbye", func(l *life) {
		l.end, l.isEndUnannounced = "uninstalled", true
		l.forEachPod(l.kill)
		l.rest()
		l.install()
	}},
	{"a quiet time", (*life).rest},
}

func (l *life) install() {
	l.end, l.isEndUnannounced = "", false
	for range 1 + l.random.IntN(3) {
		l.start()
	}
	l.settle()
}

func (l *life) scaleToOne() {
	l.forEachPod(func(p *pod) {
		if p != l.holder {
			l.stop(p)
		}
	})
}

// retire ends the service in order, and installs it again later.
func (l *life) retire(end string) {
	l.end = end
	l.scaleToOne()
	l.forEachPod(l.stop)
	l.rest()
	l.install()
}

// awaitNotice waits until journald has had the time to notice all that has happened.
func (l *life) awaitNotice(seconds int) {
	for l.pass(seconds); l.journald == nil || l.count(l.now()-noticedWithin, l.now(), moment.isAway) > 0; {
		l.pass(1)
	}
}

func (l *life) settle() {
	l.awaitNotice(noticedWithin)
	l.awaitLeader()
}

// rest waits for the time after which the manual promises that no finding is left.
func (l *life) rest() {
	if l.awaitNotice(noticedWithin); l.isEndUnannounced {
		l.must("forget", l.subject())
		l.isEndUnannounced, l.lacksReports = false, false
	} else {
		l.pass(10 * staleAfter)
	}
	l.awaitNotice(3 * interval)
	l.judgeTheCalm()
}
