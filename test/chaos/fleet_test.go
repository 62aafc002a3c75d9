//go:build chaos

package chaos_test

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
)

const fleetSize = 1000

// TestFleet moves a thousand leaders, also while the active member is killed. Then agents of the
// last release join the same group.
func TestFleet(t *testing.T) {
	withBothKinds(t, setup{size: 3}, func(j *journald) {
		var leaders [fleetSize]atomic.Int32
		first := j.joinFleet(0, &leaders)
		j.awaitFleet("the first election", first)

		second := j.joinFleet(1, &leaders)
		first.stop()
		j.awaitFleet("a stop", second)

		third := j.joinFleet(2, &leaders)
		j.episode("the active member is killed in a mass failover", func() {
			var stopping sync.WaitGroup
			stopping.Go(second.stop)
			j.inject(blow{"kill", active, 5})()
			stopping.Wait()
		})
		j.awaitFleet("that", third)

		j.startAgents(programIn(j.t, "CHAOS_RELEASE"))
		j.harmless("the released agents lose a member", j.inject(blow{"kill", active, lossShows}))
		third.stop()
	})
}

// fleetMember is a candidate for all components of the fleet.
type fleetMember struct {
	leads atomic.Int32
	stop  func()
}

// joinFleet starts a candidate. The second one is connected to NATS.
func (j *journald) joinFleet(k int, leaders *[fleetSize]atomic.Int32) *fleetMember {
	name := workerName(agentGroup, healthyComponents, k)
	ca, token := j.credentials(name)
	config := candidate.Config{Name: name, Address: name + ":80", Logger: j.candidateLog.With("worker", name)}
	index := map[string]int{}
	for i := range fleetSize {
		config.Components = append(config.Components, fmt.Sprint("shard-", i))
		index[config.Components[i]] = i
	}

	m := &fleetMember{}
	work := func(ctx context.Context, t *candidate.Term) error {
		if leaders[index[t.Component]].Add(1) > 1 {
			j.failf("%s has two leaders", t.Component)
		}
		m.leads.Add(1)
		<-ctx.Done()
		m.leads.Add(-1)
		leaders[index[t.Component]].Add(-1)
		return nil
	}
	ctx, cancel := context.WithCancel(j.ctx)
	var running sync.WaitGroup
	m.stop = func() { cancel(); running.Wait() }
	running.Go(func() {
		var err error
		options := client.Options{Server: j.urls(k == 1, j.known...), Group: agentGroup, CA: ca, TokenFile: token, Logger: config.Logger}
		if config.Client, err = client.Open(ctx, options); err == nil {
			defer config.Client.Close() //nolint:errcheck // the candidate has ended
			err = candidate.Run(ctx, config, candidate.Callbacks{OnGranted: work})
		}
		if err != nil {
			j.failf("the candidate %s has given up: %v", name, err)
		}
	})
	j.await(name+" has joined", func() bool {
		_, standing := j.get(j.members[0], "/v1/groups/"+agentGroup+"/candidates/"+name)
		return bytes.Contains(standing, []byte(`"joined":true`))
	})
	return m
}

func (j *journald) awaitFleet(cause string, m *fleetMember) {
	began := time.Now()
	j.await("all components have a leader after "+cause, func() bool { return m.leads.Load() == fleetSize })
	j.log.Printf("RESULT %d leaders %.1fs after %s", fleetSize, time.Since(began).Seconds(), cause)
}
