//go:build chaos

package chaos_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/disk"
)

// lossShows is the length of a fault that outlasts any leader without renewals:
// work stops 10 s after the last one.
const lossShows = 11

func TestLoss(t *testing.T) {
	withAndWithoutIdentities(t, setup{size: 3, callers: true}, func(j *journald) { loseOne(j.cluster) })
}

// loseOne takes one member away, in each way and with each role in turn.
func loseOne(c *cluster) {
	ways := []string{"kill", "freeze", "isolate", "unplug"}
	for i := range setting[int](c.t, "CHAOS_LOSSES") {
		b := blow{ways[i%len(ways)], roles[i/len(ways)%len(roles)], lossShows}
		c.harmless(b.String(), c.inject(b))
	}
}

// TestCutLink parts two members, which both still reach the third.
func TestCutLink(t *testing.T) {
	withAndWithoutIdentities(t, setup{size: 3, callers: true}, func(j *journald) {
		for i := range setting[int](t, "CHAOS_LOSSES") {
			b := blow{"cut-link", roles[i%len(roles)], lossShows}
			j.harmless(b.String(), j.inject(b))
		}
	})
}

// TestLaggingBridge parts two members just after the return of the third, which alone reaches both and still lags.
// The cluster's limits say that this can stop leaders, which may happen in one of twenty rounds.
func TestLaggingBridge(t *testing.T) {
	withJournald(t, setup{size: 3, identities: true, callers: true}, func(j *journald) {
		c, rounds, stops := j.cluster, setting[int](t, "CHAOS_LOSSES"), 0
		for i := range rounds {
			way := []string{"isolate", "unplug"}[i%2]
			c.awaitWhole()
			f := c.episode(fmt.Sprint("lagging bridge ", i, " after ", way), func() {
				away := c.pick(heartbeats)
				faults[way](c, away, 12*time.Second)
				c.heal()
				c.pause(400*time.Millisecond + c.upTo(1600*time.Millisecond))

				others := c.peers(away)
				c.cut(others[0], others[1])
				c.pause(25 * time.Second)
			})
			stops += min(f.lost, 1)
		}
		if stops > (rounds+19)/20 {
			c.missf("healthy leaders lost their term in %d of %d rounds", stops, rounds)
		}
	})
}

func TestRollingRestart(t *testing.T) {
	withAndWithoutIdentities(t, setup{size: 3, callers: true}, func(j *journald) { restartAll(j.cluster) })
}

func restartAll(c *cluster) {
	c.probesClosely.Store(true)
	c.pause(usualProbes)
	for range setting[int](c.t, "CHAOS_RESTARTS") {
		c.harmless("rolling restart", func() { c.restart(c.shuffled(c.members)...) })
	}
}

// TestRollback restarts the leader of the heartbeats at once, with a disk from before
// their bucket. It answers the pings of the others, and can't call an election itself.
func TestRollback(t *testing.T) {
	withJournald(t, setup{size: 3}, func(j *journald) {
		o := &operator{journald: j}
		for _, h := range j.members {
			o.cloneDisk(h, j.path(h.name+".old"))
		}
		j.episode("the bucket is replaced", j.inject(blow{"one-away-one-restarted", heartbeats, 2}))
		for range setting[int](t, "CHAOS_ROUNDS") {
			j.harmless("a disk is rolled back", func() { o.rollBack(j.pick(heartbeats)) })
		}
	})
}

// TestFullDisks lets another program fill all disks, and then restarts a member.
func TestFullDisks(t *testing.T) {
	withJournald(t, setup{size: 3, identities: true, smallDisks: true}, func(j *journald) {
		leave := func(free uint64) {
			for _, h := range j.members {
				usage, err := disk.Stat(j.data(h))
				require.NoError(t, err)
				j.run("mount -o remount,size=%d %s", usage.Used+free, j.data(h))
			}
		}
		j.harmless("all disks are full", func() {
			leave(8 << 20)
			for _, h := range j.members {
				(&operator{journald: j}).awaitCheck("no majority of the members has room", h)
			}
			leave(0)
			j.pause(seconds(lossShows))
			require.False(t, j.write(j.members[0], -1))
			j.restart(j.pick(heartbeats))
			leave(1 << 30)
		})
	})
}

var majorityFaults = []string{"two-down-one-back", "all-down-two-back", "one-away-one-restarted"}

func TestMajority(t *testing.T) {
	t.Parallel()
	for i, fault := range majorityFaults {
		t.Run(fault, func(t *testing.T) {
			withJournald(t, setup{size: 3, identities: i != 1, callers: true}, func(j *journald) { loseMajority(j.cluster, fault) })
		})
	}
}

// loseMajority alternates outages in which all leases expire with shorter ones,
// in which the leaders stop and their leases still run.
func loseMajority(c *cluster, fault string) {
	for i := range setting[int](c.t, "CHAOS_ROUNDS") {
		b := blow{fault, roles[i%len(roles)], []int{30, lossShows, 2}[i%3]}
		c.episode(b.String(), c.inject(b))
	}
}

// TestSingleRestart has the machine to itself. A leader bears 7 s, so the start
// itself must not take two.
func TestSingleRestart(t *testing.T) {
	withBothKinds(t, setup{size: 1}, func(j *journald) {
		for range setting[int](j.t, "CHAOS_ROUNDS") {
			for _, b := range []blow{{"terminate", active, 5}, {"kill", active, 5}} {
				j.harmless(b.String(), j.inject(b))
			}
		}
	})
}

// TestSingleOutage stops all leaders, which must be the ones that resume.
func TestSingleOutage(t *testing.T) {
	withBothKinds(t, setup{size: 1}, func(j *journald) {
		for round := range setting[int](j.t, "CHAOS_ROUNDS") {
			length := []int{lossShows, 20, 60}[round%3]
			j.episode(fmt.Sprintf("an outage of %d s", length), func() {
				j.down(syscall.SIGKILL, seconds(length), j.members...)
				j.regainMajority(j.members...)
			})
		}
	})
}

// table has the faults that must be safe, whichever terms they end.
var table = []blow{
	{"kill", follower, 15}, {"kill", journal, 15}, {"kill", active, 15}, {"kill", heartbeats, 15},
	{"terminate", follower, 15}, {"terminate", journal, 15}, {"terminate", active, 15}, {"terminate", heartbeats, 15},
	{"restart-all", active, 0},
	{"freeze", heartbeats, 5}, {"freeze", heartbeats, 20}, {"freeze", heartbeats, 60}, {"freeze", follower, 20},
	{"isolate", follower, 30}, {"isolate", heartbeats, 30}, {"isolate", journal, 30}, {"isolate", active, 30},
	{"unplug", heartbeats, 30}, {"deafen", heartbeats, 30}, {"flap", heartbeats, 60},
	{"cut-link", heartbeats, 60}, {"cut-link", journal, 40},
	{"kill-two", active, 30}, {"kill-two", active, 180}, {"kill-all", active, 0},
	{"two-down-one-back", active, 30}, {"all-down-two-back", active, 0},
}

// lostDisks are for journald only: a member of etcd can't return without data.
var lostDisks = []blow{{"wipe", heartbeats, 2}, {"amnesia", journal, 20}}

func TestFault(t *testing.T) {
	t.Parallel()
	run := func(prefix string, members int, blows []blow) {
		for _, b := range blows {
			t.Run(prefix+b.String(), func(t *testing.T) {
				withJournald(t, setup{size: members, identities: true, targets: true, callers: true}, func(j *journald) {
					j.episode(b.String(), j.inject(b))
				})
			})
		}
	}
	run("", 3, table)
	run("", 3, lostDisks)
	run("single-", 1, []blow{{"terminate", active, 5}, {"terminate", active, 12}, {"terminate", active, 30}})
}

func TestMix(t *testing.T) {
	withJournald(t, setup{size: 3, identities: true, targets: true, callers: true}, func(j *journald) { mix(j.cluster) })
}

// mix injects random faults, also while the cluster recovers from the last one.
func mix(c *cluster) {
	kinds := []string{
		"kill", "kill", "terminate", "freeze", "freeze", "isolate", "isolate", "unplug",
		"deafen", "cut-link", "flap", "kill-two", "kill-all", "restart-all",
	}
	end := time.Now().Add(seconds(setting[int](c.t, "CHAOS_MIX")))
	for round := 1; time.Now().Before(end); round++ {
		c.episode(fmt.Sprint("mix ", round), func() {
			for i := 0; i < 5 && time.Now().Before(end); i++ {
				b := blow{kinds[c.random.IntN(len(kinds))], roles[c.random.IntN(len(roles))], 2 + c.random.IntN(22)}
				c.log.Printf("  %s", b)
				c.inject(b)()
				c.repair()
				c.pause(c.upTo(15 * time.Second))
			}
		})
	}
}
