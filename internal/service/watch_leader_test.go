package service

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// After each record the streamed leader equals that of a GET request. Clients
// are only notified of changes.
func TestWatchersSeeEveryChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &world{t: t, v: view.New(), subscriptions: newCandidateSubscriptions(), leaders: newLeaderTopics()}
		w.apply("_", "", &journal.Takeover{Instance: "journald-0", Rules: view.Rules})
		keys := []Key{{"g", "x"}, {"g", "y"}, {"other", "x"}}
		for _, key := range keys {
			w.leaders.subscribe(key).publish(w.leader(key))
		}
		for range rapid.IntRange(1, 60).Draw(t, "records") {
			before := map[Key]api.Leader{}
			woken := map[Key]<-chan struct{}{}
			for _, key := range keys {
				before[key] = w.streamed(key)
				woken[key] = w.leaders.topics[key].changed
			}
			w.step()
			for _, key := range keys {
				sent, now := w.streamed(key), *w.leader(key)
				if sent.State == "lapsed" && now.State == "confirmed" {
					now.State = sent.State // the stream learns of an expired lease at the next refresh
				}
				require.Equal(t, now, sent)
				select {
				case <-woken[key]:
					require.NotEqual(t, before[key], sent)
				default:
					require.Equal(t, before[key], sent)
				}
			}
		}
	})
}

// streamed returns the streamed leader without its sequence.
func (w *world) streamed(key Key) api.Leader {
	leader := *w.leaders.topics[key].leader
	leader.Sequence = 0
	return leader
}

// leader returns the leader in the view.
func (w *world) leader(key Key) *api.Leader {
	if g := w.v.Group(key.Group); g != nil && g.Components[key.Component] != nil {
		c := g.Components[key.Component]
		return CurrentLeader(g, c, new(tracker.StateOf(g, c, view.Liveness{}, time.Time{})))
	}
	return vacantLeader(key)
}
