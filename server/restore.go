package server

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/view"
)

// checkNotRestored returns an error if the state that a client has seen, at a
// sequence and with the time in its header Last-Event-Time, is not from this
// journal. It waits until the view can tell, at most as long as awaitSequence.
//
// A lower sequence proves nothing, since this instance may lag. But the time of
// a state is that of its newest record, and a restored journal is continued
// later than that. So a record up to the client's sequence with a later time
// proves that the client has seen another record in its place.
func (s *Server) checkNotRestored(ctx context.Context, r *http.Request, sequence uint64) error {
	header := r.Header.Get("Last-Event-Time")
	if header == "" || sequence == 0 {
		return nil
	}
	seenTime, err := time.Parse(time.RFC3339Nano, header)
	if err != nil {
		return badHeader("Last-Event-Time", "is not a time in the format of RFC 3339")
	}

	ctx, cancel := context.WithTimeout(ctx, s.catchUpTimeout)
	defer cancel()
	for {
		changed := s.opts.Projector.Changed()
		var applied uint64
		var newest time.Time
		s.opts.Projector.Read(func(v *view.View) { applied, newest = v.Sequence(), v.Time() })
		if applied > sequence && newest.After(seenTime) {
			records, err := s.opts.Log.Read(ctx, sequence, 1)
			if err != nil || len(records) == 0 {
				return unavailableProblem("the journal can't be reached")
			}
			newest = records[0].Time
		}

		switch {
		case newest.After(seenTime):
			return newProblem(http.StatusConflict, "restored", fmt.Sprintf(
				"this journal does not have the record %d that you have seen; "+
					"forget its sequences, join again, and report your terms again", sequence))
		case applied >= sequence:
			return nil
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return s.awaitSequence(ctx, sequence) // says how far this instance is behind
		}
	}
}
