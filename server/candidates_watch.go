package server

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/standing"
)

// watchCandidate serves GET …/candidates/{candidate}/watch. It sends the state
// of a candidate as server-sent events: first the current one, and then each
// change. The id of an event is the sequence of the view. If a client sends
// Last-Event-ID, it gets no older state. With "Prefer: changes", a state after
// the first leaves out the terms that are as before.
func (s *Server) watchCandidate(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	if err := checkCandidateName(r); err != nil {
		return err
	}

	ctx, end, err := s.beginStream(r, s.candidateStreams, catchUpWithClient)
	if err != nil {
		return err
	}
	defer end()
	return s.streamCandidate(ctx, w, r.PathValue("group"), r.PathValue("candidate"), r.Header.Get("Prefer") == api.Changes)
}

// A standing with manyTerms is looked at again only after pausePerTerm for each of them.
const manyTerms, pausePerTerm = 100, 20 * time.Microsecond

// streamCandidate sends the state until the client disconnects, the server
// stops, or the journal is unreachable. In the last case the client should
// connect to another instance.
func (s *Server) streamCandidate(
	ctx context.Context, w http.ResponseWriter, group, candidate string, wantsChanges bool,
) error {
	var subscriber *candidateSubscriber
	var lastSent standing.Candidate
	s.opts.Projector.Read(func(v *view.View) {
		// Subscribe and read the state under one lock of the view, so that no
		// change is missed.
		subscriber = s.subscriptions.subscribe(v, group, candidate)
		lastSent = standing.StateOf(v, group, candidate)
	})
	defer s.subscriptions.unsubscribe(subscriber)

	out := s.newEventStream(w)
	defer out.release()
	if out.sendCandidateState("", lastSent.Sequence, &lastSent) != nil {
		return nil // the client has disconnected
	}

	var comparedAt time.Time
	keepAlive := time.NewTicker(keepAliveInterval)
	defer keepAlive.Stop()
	for {
		select {
		case <-subscriber.changed:
			// Many terms take long to compare, on both sides, so let their changes gather.
			if n := len(lastSent.Terms); n >= manyTerms {
				sleep.For(ctx, time.Until(comparedAt.Add(time.Duration(n)*pausePerTerm)))
			}
			comparedAt = time.Now()

			// A notification means only that the state may have changed.
			current := s.currentCandidateState(group, candidate)
			if standing.Same(current, lastSent) {
				continue
			}
			name, state := "", any(&current)
			if wantsChanges {
				name, state = api.Changes, new(standing.Diff(lastSent, current))
			}
			if out.sendCandidateState(name, current.Sequence, state) != nil {
				return nil
			}
			lastSent = current
		case <-keepAlive.C:
			if s.staleViewError() != nil || out.send(keepAliveComment) != nil {
				return nil
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// currentCandidateState returns the current state of a candidate: whether it
// has joined, and which terms it holds.
func (s *Server) currentCandidateState(group, candidate string) (current standing.Candidate) {
	s.opts.Projector.Read(func(v *view.View) { current = standing.StateOf(v, group, candidate) })
	return current
}

// sendCandidateState sends a state or its changes as one event, whose name may be empty.
func (e *eventStream) sendCandidateState(name string, sequence uint64, state any) error {
	text, err := json.Marshal(state, json.Deterministic(true))
	if err != nil {
		return fmt.Errorf("encode the state of the candidate: %w", err)
	}
	if name != "" {
		name = "event: " + name + "\n"
	}
	return e.send(name + "id: " + strconv.FormatUint(sequence, 10) + "\ndata: " + string(text) + "\n\n")
}
