package natslog

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

// streamWithReplicas only tells their number.
type streamWithReplicas struct {
	jetstream.Stream
	replicas int
}

func (s streamWithReplicas) CachedInfo() *jetstream.StreamInfo {
	return &jetstream.StreamInfo{Config: jetstream.StreamConfig{Replicas: s.replicas}}
}

func healthReport(i int, status string) journal.Event {
	return journal.Event{ID: fmt.Sprint(status, i), Source: "candidate/a", Group: "g", Data: &journal.Health{
		Candidate: "a", Incarnation: "1", Check: fmt.Sprint("disk", i), Status: status, Run: 1,
	}}
}

// logWithWaitingReports returns a log in the middle of a commit, behind which reports have arrived a millisecond apart.
func logWithWaitingReports(t *testing.T, replicas int, statuses ...string) *Log {
	t.Helper()
	l := &Log{queue: newCommitQueue(), stream: streamWithReplicas{replicas: replicas}}
	l.queue.isSending = true
	for i, status := range statuses {
		go func() { _, _ = l.append(t.Context(), []journal.Event{healthReport(i, status)}) }() // nothing is committed
		sleep.For(t.Context(), time.Millisecond)
	}
	return l
}

func TestAClusterGathersPassingReportsBehindABacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := logWithWaitingReports(t, 3, "pass", "pass", "fail", "pass")
		require.Len(t, l.queue.nextCommit(), 2, "the first report, and the failure")
		sleep.For(t.Context(), routineEvery)
		require.Len(t, l.queue.nextCommit(), 2)
	})
}

func TestASingleServerStoresPassingReportsSinglyAndLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := logWithWaitingReports(t, 1, "pass", "pass", "fail", "pass")
		for _, want := range []string{"fail2", "pass0", "pass1", "pass3"} {
			next := l.queue.nextCommit()
			require.Len(t, next, 1)
			require.Equal(t, want, next[0].messages[0].event.ID)
		}
		require.Empty(t, l.queue.nextCommit())
	})
}

func TestReportsKeepUpOnASlowDisk(t *testing.T) {
	const oneSync, atomicBatch = 10 * time.Millisecond, 40 * time.Millisecond
	for _, rate := range []int{50, 120, 300, 2000, 10_000} {
		synctest.Test(t, func(t *testing.T) {
			l := &Log{queue: newCommitQueue(), stream: streamWithReplicas{replicas: 1}}
			commit := func(batch []*appendRequest) {
				if isFasterUnbatched(batch) {
					sleep.For(t.Context(), time.Duration(len(batch))*oneSync)
				} else {
					sleep.For(t.Context(), atomicBatch)
				}
			}
			var senders sync.WaitGroup
			send := func(e journal.Event, limit time.Duration) {
				r, began := requestOf(t, e), time.Now()
				if isRoutine([]journal.Event{e}) {
					l.holdBack(r)
				}
				require.NoError(t, l.queue.add(r, commit))
				senders.Go(func() {
					if <-r.done; time.Since(began) > limit {
						t.Errorf("%s took %s at %d reports a second", e.ID, time.Since(began), rate)
					}
				})
			}
			for i := range 2 * rate {
				send(healthReport(i, "pass"), 4*atomicBatch)
				if i%(rate/7) == 0 {
					send(healthReport(i, "fail"), 2*atomicBatch) // the commit in progress, and its own
				}
				sleep.For(t.Context(), time.Second/time.Duration(rate))
			}
			senders.Wait()
		})
	}
}
