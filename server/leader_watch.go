package server

import (
	"context"
	"net/http"
	"reflect"
	"strconv"
	"sync"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// watchLeader serves GET …/components/{component}/leader/watch. It streams the
// leader of a component as server-sent events: the current one first, then each
// change. The event id is the sequence. A component without records is vacant.
//
// The first event reflects at least every record stored before the request. The
// stream ends when the server loses the journal, so that clients reconnect to
// another one.
func (s *Server) watchLeader(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	key := componentKey{r.PathValue("group"), r.PathValue("component")}
	if err := key.validate(); err != nil {
		return err
	}

	ctx, end, err := s.beginStream(r, s.leaderStreams, catchUpWithJournal)
	if err != nil {
		return err
	}
	defer end()
	s.streamLeader(ctx, w, key)
	return nil
}

// streamLeader writes events until the client disconnects, the server stops, or
// the journal is unreachable.
func (s *Server) streamLeader(ctx context.Context, w http.ResponseWriter, key componentKey) {
	topic := s.leaderTopics.subscribe(key)
	defer s.leaderTopics.unsubscribe(key)
	s.refreshLeader(key, topic)

	out := s.newEventStream(w)
	defer out.release()
	event, changed := s.leaderTopics.current(topic)
	if out.send(event) != nil {
		return
	}

	keepAlive := time.NewTicker(keepAliveInterval)
	defer keepAlive.Stop()
	for {
		select {
		case <-changed:
			event, changed = s.leaderTopics.current(topic)
			if out.send(event) != nil {
				return
			}
		case <-keepAlive.C:
			s.refreshLeader(key, topic)
			if s.staleViewError() != nil || out.send(keepAliveComment) != nil {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// refreshLeader reads the leader from the view. It also notices an expired
// lease, for which there is no record.
func (s *Server) refreshLeader(key componentKey, topic *leaderTopic) {
	s.opts.Projector.ReadLive(func(v *view.View, _ time.Time, live view.Liveness) {
		leader := vacantLeader(key)
		if g := v.Group(key.group); g != nil && g.Components[key.component] != nil {
			leader = currentLeader(g, g.Components[key.component], live)
		}
		leader.Sequence = v.Sequence()

		s.leaderTopics.mu.Lock()
		defer s.leaderTopics.mu.Unlock()
		topic.publish(leader)
	})
}

// vacantLeader returns the response for a component without records.
func vacantLeader(key componentKey) *api.Leader {
	return &api.Leader{Group: key.group, Component: key.component, State: "vacant", Ready: "unknown"}
}

// leaderTopics broadcasts changes of leaders to the clients that watch them.
//
// Thousands of clients may watch one component, so they share a topic, and each
// change is encoded only once. A topic holds just the latest event. A slow
// client therefore skips intermediate leaders, and never blocks the projector.
//
// A topic is updated by recordApplied for each record, and periodically by
// refreshLeader. mu guards the map and all topics, and is taken after the
// view's lock.
type leaderTopics struct {
	mu     sync.Mutex
	topics map[componentKey]*leaderTopic
}

// leaderTopic has the leader of a component, for all clients that watch it.
type leaderTopic struct {
	subscribers int
	leader      *api.Leader   // the leader; nil until it was read for the first time
	event       string        // the leader as a server-sent event
	changed     chan struct{} // closed when there is a new event
}

func newLeaderTopics() *leaderTopics { return &leaderTopics{topics: map[componentKey]*leaderTopic{}} }

// subscribe returns the topic of a component, creating it for the first
// subscriber. Each call must be paired with one of unsubscribe.
func (l *leaderTopics) subscribe(key componentKey) *leaderTopic {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.topics[key]
	if t == nil {
		t = &leaderTopic{changed: make(chan struct{})}
		l.topics[key] = t
	}
	t.subscribers++
	return t
}

func (l *leaderTopics) unsubscribe(key componentKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.topics[key]
	t.subscribers--
	if t.subscribers == 0 {
		delete(l.topics, key)
	}
}

// current returns the current event, and a channel that is closed when there is
// a new one.
func (l *leaderTopics) current(t *leaderTopic) (event string, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return t.event, t.changed
}

// recordApplied updates the leaders that a record may have changed. The
// projector calls it for each record, while the view is locked.
func (l *leaderTopics) recordApplied(r *journal.Record, result view.Result) {
	if result.Group == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.topics) == 0 {
		return
	}

	if result.Component != nil {
		l.update(r, result.Group, result.Component)
	}
	// A record can concern several components, such as all that a candidate
	// leads.
	for _, c := range result.Concerned {
		l.update(r, result.Group, c)
	}

	// The policy decides whether leaders need a lease, so it can affect every
	// component of the group.
	if _, ok := r.Event.Data.(*journal.Policy); ok {
		for key := range l.topics {
			c := result.Group.Components[key.component]
			if key.group == result.Group.Name && c != nil {
				l.update(r, result.Group, c)
			}
		}
	}
}

// update publishes the leader of c after the record r, if anybody watches it.
// The caller must hold l.mu.
func (l *leaderTopics) update(r *journal.Record, g *view.Group, c *view.Component) {
	t := l.topics[componentKey{g.Name, c.Name}]
	if t == nil || t.leader == nil {
		return
	}

	// Heartbeats are not available here, so a leader with an expired lease may
	// look confirmed. Keep reporting the expiry until refreshLeader sees a
	// renewal.
	leader := currentLeader(g, c, view.Liveness{})
	wasLapsed := t.leader.State == leaderLapsed && t.leader.Epoch == leader.Epoch
	if wasLapsed && leader.State == leaderConfirmed {
		leader.State = leaderLapsed
	}
	leader.Sequence = r.Sequence
	t.publish(leader)
}

// publish stores the leader and wakes the subscribers, unless only the sequence
// has changed. The caller must hold leaderTopics.mu.
func (t *leaderTopic) publish(leader *api.Leader) {
	if t.leader != nil {
		old := *t.leader
		old.Sequence = leader.Sequence
		if reflect.DeepEqual(&old, leader) {
			return
		}
	}

	// Addresses may have text that isn't UTF-8.
	text, err := json.Marshal(leader, json.Deterministic(true), jsontext.AllowInvalidUTF8(true))
	t.leader = leader
	t.event = "id: " + strconv.FormatUint(leader.Sequence, 10) + "\ndata: " + string(text) + "\n\n"
	if err != nil {
		t.event = "event: problem\ndata: " + strconv.Quote(err.Error()) + "\n\n"
	}

	close(t.changed)
	t.changed = make(chan struct{})
}
