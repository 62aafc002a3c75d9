//go:build chaos

package chaos_test

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/leadership-journal/journald/health"
)

// checkPeriod lets a standby's first failure precede the third one of its leader,
// also if the reports take some seconds.
const checkPeriod = 3 * time.Second

// checks returns those of a worker: two of its own, and one of a database that all share.
func (j *journald) checks() []health.Check {
	passes := func(context.Context) error { return nil }
	period := time.Minute
	if j.fastChecks {
		period = checkPeriod
	}
	return []health.Check{
		{Name: "disk", Period: time.Minute, Deadline: time.Minute, Probe: passes},
		{Name: "progress", Period: 5 * time.Minute, Deadline: time.Minute, Probe: passes},
		{Name: "database", Period: period, Deadline: period, Probe: func(context.Context) error {
			if j.isDatabaseDown.Load() {
				return errors.New("connection refused")
			}
			return nil
		}},
	}
}

// loseDatabase makes all workers unhealthy, and lets them recover during a fault.
func (j *journald) loseDatabase(length time.Duration, fault func()) {
	j.isDatabaseDown.Store(true)
	j.pause(length)
	j.isDatabaseDown.Store(false)
	fault()
	j.pause(checkPeriod)
}

func TestSharedOutage(t *testing.T) {
	withJournald(t, setup{size: 3, fastChecks: true}, func(j *journald) {
		for round := range setting[int](t, "CHAOS_ROUNDS") {
			if round%2 == 0 {
				j.harmless("a shared outage", func() { j.loseDatabase(4*checkPeriod, func() {}) })
				continue
			}
			j.episode("a shared outage ends without journald", func() {
				j.loseDatabase(4*checkPeriod, func() { j.down(syscall.SIGKILL, seconds(lossShows), j.members...) })
			})
		}
	})
}
