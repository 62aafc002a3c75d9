package candidate

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

const group = "demo"

// simulation is a journald in memory: a log, the heartbeats, and a projector's
// core that acts without delay. It runs in the virtual time of a synctest
// bubble.
type simulation struct {
	start time.Time

	mu         sync.Mutex
	core       *projector.Core
	policy     policy.Policy
	records    []journal.Record
	sequences  map[string]uint64 // by the source and id of an event
	verdicts   map[uint64]view.Result
	heartbeats map[alive.Key]alive.Entry
	revision   uint64
	clockSkew  time.Duration // of the log
	paused     bool          // the core is not polled
	pollTimer  *time.Timer
	log        []string
	changed    chan struct{} // closed and replaced at every change
}

// newSimulation returns a simulation with one group.
func newSimulation(t *testing.T, p policy.Policy) *simulation {
	sim := &simulation{
		start:      time.Now(),
		core:       newCore(p),
		policy:     p,
		sequences:  map[string]uint64{},
		verdicts:   map[uint64]view.Result{},
		heartbeats: map[alive.Key]alive.Entry{},
		changed:    make(chan struct{}),
	}
	sim.pollTimer = time.AfterFunc(time.Hour, func() { sim.update(func() {}) })
	t.Cleanup(func() { sim.pollTimer.Stop() })
	sim.update(sim.startCore)
	return sim
}

func newCore(p policy.Policy) *projector.Core {
	return projector.NewCore(projector.Options{
		Instance:     "journald-0",
		Random:       rand.New(rand.NewPCG(1, 1)),
		PerComponent: func(string, journal.Target) bool { return false },
		Settings:     projector.Settings{Defaults: p, Groups: map[string]projector.Group{group: {Policy: p}}},
	})
}

// startCore makes the core decide and act, as after a takeover.
func (sim *simulation) startCore() {
	epoch := sim.store(&journal.Event{
		ID:     newID(),
		Source: "projector/journald-0",
		Group:  "_",
		Time:   time.Now(),
		Data:   &journal.Takeover{Instance: "journald-0", Rules: view.Rules},
	})
	sim.core.Lead(epoch)
	sim.core.HeartbeatWatchStarted()
	for key, entry := range sim.heartbeats {
		sim.sendHeartbeat(key, entry)
	}
}

// replaceCore starts a new core, which knows only the records and the
// heartbeats.
func (sim *simulation) replaceCore() {
	sim.core = newCore(sim.policy)
	for i := range sim.records {
		sim.core.Apply(&sim.records[i])
	}
	sim.startCore()
}

// loseBucket deletes all heartbeats, as the loss of the servers does.
func (sim *simulation) loseBucket() {
	clear(sim.heartbeats)
	sim.revision = 0
	sim.core.HeartbeatWatchStarted()
}

func (sim *simulation) sendHeartbeat(key alive.Key, entry alive.Entry) {
	sim.core.HeartbeatReceived(projector.Heartbeat{
		Group:       key.Group,
		Candidate:   key.Candidate,
		Incarnation: entry.Incarnation,
		Revision:    entry.Revision,
		Until:       entry.Until,
		Lease:       time.Duration(entry.Lease),
	}, time.Since(sim.start))
}

// update changes the simulation, and lets the core react.
func (sim *simulation) update(change func()) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	change()
	for !sim.paused && sim.poll() {
	}
	close(sim.changed)
	sim.changed = make(chan struct{})
}

// poll carries out the core's effects. It returns false if there were none.
func (sim *simulation) poll() bool {
	work := sim.core.Poll(time.Now(), time.Since(sim.start))
	for _, batch := range work.Batches {
		var last uint64
		for i := range batch.Events {
			last = sim.store(&batch.Events[i])
		}
		sim.core.Appended(batch.ID, last)
	}
	for _, expiry := range work.Expiries {
		key := alive.Key{Group: expiry.Holder.Group, Candidate: expiry.Holder.Candidate}
		_, err := sim.writeHeartbeat(key, alive.Heartbeat{
			Incarnation: expiry.Holder.Incarnation,
			Until:       expiry.Until,
			Lease:       policy.Duration(expiry.Lease),
		}, expiry.Revision)
		sim.core.Expired(expiry, err == nil)
	}
	if !work.Wake.IsZero() {
		sim.pollTimer.Reset(max(time.Until(work.Wake), 0))
	}
	return len(work.Batches)+len(work.Expiries) > 0
}

// store appends an event and applies it. It returns the event's sequence, which
// a repeated event keeps.
func (sim *simulation) store(e *journal.Event) uint64 {
	id := e.Source + "|" + e.ID
	if sequence, ok := sim.sequences[id]; ok {
		return sequence
	}
	r := journal.Record{Sequence: uint64(len(sim.records) + 1), Time: time.Now().Add(sim.clockSkew), Event: *e}
	sim.records = append(sim.records, r)
	sim.sequences[id] = r.Sequence
	result := sim.core.Apply(&r)
	sim.verdicts[r.Sequence] = result
	sim.logf("%d %s: %s %s %+v: %s %s", r.Sequence, e.Source, e.Data.Kind(), e.Component, e.Data, result.Verdict, result.Reason)
	return r.Sequence
}

func (sim *simulation) writeHeartbeat(key alive.Key, heartbeat alive.Heartbeat, revision uint64) (uint64, error) {
	found, ok := sim.heartbeats[key]
	if found.Revision != revision {
		conflict := &alive.Conflict{Key: key}
		if ok {
			conflict.Found = &found
		}
		return 0, conflict
	}
	sim.revision++
	sim.logf("heartbeat of %s: %+v, revision %d", key.Candidate, heartbeat, sim.revision)
	sim.heartbeats[key] = alive.Entry{Heartbeat: heartbeat, Revision: sim.revision}
	sim.sendHeartbeat(key, sim.heartbeats[key])
	return sim.revision, nil
}

// publish stores an event that comes from neither a candidate nor the core.
func (sim *simulation) publish(component string, data journal.Data) {
	sim.update(func() {
		sim.store(&journal.Event{
			ID:        newID(),
			Source:    journal.SourceOf(data),
			Group:     group,
			Component: component,
			Time:      time.Now(),
			Data:      data,
		})
	})
}

// transfer publishes an operator's order to move component web to a candidate.
func (sim *simulation) transfer(to string) {
	sim.publish("web", &journal.Transfer{To: to, Order: journal.Order{Actor: "alice", Reason: "maintenance"}})
}

func (sim *simulation) readGroup(read func(g *view.Group)) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	read(sim.core.View().Group(group))
}

func (sim *simulation) epochOf(component string) (epoch uint64) {
	sim.readGroup(func(g *view.Group) { epoch = g.Components[component].Epoch })
	return epoch
}

func (sim *simulation) incarnationOf(candidate string) (incarnation string) {
	sim.readGroup(func(g *view.Group) { incarnation = g.Candidates[candidate].Incarnation })
	return incarnation
}

// recordsOf returns the records of one kind, of which there must be some.
func (sim *simulation) recordsOf(t *testing.T, kind string) (records []journal.Record) {
	t.Helper()
	sim.mu.Lock()
	defer sim.mu.Unlock()
	for _, r := range sim.records {
		if r.Event.Data.Kind() == kind {
			records = append(records, r)
		}
	}
	require.NotEmpty(t, records, kind)
	return records
}

// countRecords returns the number of records of one kind.
func (sim *simulation) countRecords(kind string) (n int) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	for _, r := range sim.records {
		if r.Event.Data.Kind() == kind {
			n++
		}
	}
	return n
}

// waitFor waits until the group satisfies a condition and all goroutines are
// idle.
func (sim *simulation) waitFor(t *testing.T, description string, condition func(g *view.Group) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	for {
		sim.mu.Lock()
		changed, satisfied := sim.changed, condition(sim.core.View().Group(group))
		sim.mu.Unlock()
		if satisfied {
			synctest.Wait()
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			sim.printLog(t)
			require.Fail(t, "the condition was never satisfied", description)
		}
	}
}

// logf adds a line to the log that printLog prints when a test fails.
func (sim *simulation) logf(format string, args ...any) {
	seconds := time.Since(sim.start).Seconds()
	sim.log = append(sim.log, fmt.Sprintf("%9.3f "+format, append([]any{seconds}, args...)...))
}

func (sim *simulation) printLog(t *testing.T) {
	sim.mu.Lock()
	defer sim.mu.Unlock()
	for _, line := range sim.log {
		t.Log(line)
	}
}

func managedPolicy() policy.Policy {
	p := policy.Default()
	p.Election = policy.Managed
	return p
}

func discardLogger() *slog.Logger { return slog.New(slog.DiscardHandler) }

func keyOf(candidate string) alive.Key { return alive.Key{Group: group, Candidate: candidate} }

// advance lets virtual time pass.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
