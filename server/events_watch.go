package server

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

const (
	recordKeepAliveInterval = 15 * time.Second
	// streamPause, multiplied by the number of open streams, is how long a
	// stream sleeps after a write. Under load this batches several records into
	// each write, so that all streams together take at most a tenth of a core
	// away from appends.
	streamPause = 100 * time.Microsecond
)

// watchEvents serves GET /v1/watch. It streams records as server-sent events.
// The event id is the sequence: a client that reconnects with Last-Event-ID
// continues after that record. The stream ends with a problem when the server
// loses the journal.
func (s *Server) watchEvents(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "group", "component", "kind", "from")
	if err != nil {
		return err
	}
	filter, err := parseFilter(query)
	if err != nil {
		return err
	}
	if err := s.staleViewError(); err != nil {
		return err
	}
	from, err := s.firstSequence(r, query.Get("from"))
	if err != nil {
		return err
	}

	release, err := s.recordStreams.take(r.Context(), 1)
	if err != nil {
		return err
	}
	defer release()
	ctx, stop := mergeContexts(r.Context(), s.streamsCtx)
	defer stop()
	s.streamRecords(ctx, w, filter, from)
	return nil
}

// firstSequence returns the sequence at which a stream begins: after
// Last-Event-ID, else at from, else after the newest record. If Last-Event-ID
// is above the newest record, the journal was restored or replaced, and the
// stream begins with the next record.
func (s *Server) firstSequence(r *http.Request, from string) (uint64, error) {
	newest, err := s.opts.Log.Last(r.Context())
	if err != nil {
		return 0, err
	}
	if r.Header.Get("Last-Event-ID") != "" {
		last, err := lastEventID(r)
		return min(last, newest) + 1, err
	}

	position, err := parsePosition("from", from, s.now())
	if err != nil {
		return 0, err
	}
	if !position.Time.IsZero() {
		return s.sequenceAt(r.Context(), position.Time)
	}
	if position.Sequence > 0 {
		return min(position.Sequence, newest+1), nil
	}
	return newest + 1, nil
}

// errDisconnected means that the client has disconnected, or accepts nothing.
var errDisconnected = errors.New("the client has disconnected")

// recordStream sends the journal to one client, in order and without gaps. It
// alternates between two sources:
//
//   - sendFromFeed follows the feed, a buffer of the newest records that all
//     streams share.
//   - sendFromJournal reads the journal, if the client started in the past or
//     has fallen behind the feed.
//
// Each returns nil when the other should continue at nextSequence.
type recordStream struct {
	server       *Server
	out          *eventStream
	filter       recordFilter
	part         *readablePart
	nextSequence uint64 // sequence of the next record
	keepAlive    *time.Ticker
}

// streamRecords writes records until the client disconnects or the server
// stops.
func (s *Server) streamRecords(
	ctx context.Context, w http.ResponseWriter, filter recordFilter, from uint64,
) {
	out := s.newEventStream(w)
	defer out.release()
	// Tell the client to wait 2 s before it reconnects.
	if out.send("retry: 2000\n\n") != nil {
		return
	}

	stream := &recordStream{
		server:       s,
		out:          out,
		filter:       filter,
		part:         partOf(ctx),
		nextSequence: from,
		keepAlive:    time.NewTicker(recordKeepAliveInterval),
	}
	defer stream.keepAlive.Stop()
	var err error
	for err == nil {
		if s.recordFeed.canResumeAt(stream.nextSequence) {
			err = stream.sendFromFeed(ctx)
		} else {
			err = stream.sendFromJournal(ctx)
		}
	}
	if !errors.Is(err, errDisconnected) {
		s.writeProblem(ctx, out, err)
	}
}

// sendFromFeed writes records from the feed. It returns nil if the client is
// too slow for the feed.
func (r *recordStream) sendFromFeed(ctx context.Context) error {
	for {
		// Get the channel before reading the feed, so that no record is missed.
		changed := r.server.opts.Projector.Changed()
		records, hasMore, ok := r.server.recordFeed.recordsFrom(r.nextSequence)
		if !ok {
			return nil
		}
		isWritten, err := r.write(records)
		if err != nil {
			return err
		}
		if hasMore {
			continue
		}

		openStreams := r.server.recordStreams.used.Load()
		if isWritten && !sleep.For(ctx, streamPause*time.Duration(openStreams)) {
			return context.Cause(ctx)
		}
		select {
		case <-changed:
		case <-r.keepAlive.C:
			if err := r.sendKeepAlive(); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// sendFromJournal writes records from the journal until the feed has the next
// one.
func (r *recordStream) sendFromJournal(ctx context.Context) error {
	release, err := r.server.catchUps.await(ctx)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	// Reading blocks, so it runs in a goroutine while this one sends records
	// and keep-alives.
	batches := make(chan []journal.Record)
	failed, done := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(done)
		failed <- r.server.followView(ctx, r.nextSequence, batches)
	}()
	defer func() { cancel(); <-done }()

	replay, err := r.server.newVerdictReplay(ctx, r.nextSequence)
	if err != nil {
		return err
	}
	for {
		select {
		case batch := <-batches:
			if _, err := r.write(r.server.withVerdicts(batch, replay)); err != nil {
				return err
			}
			if r.server.recordFeed.canResumeAt(r.nextSequence) {
				return nil
			}
		case <-r.keepAlive.C:
			if err := r.sendKeepAlive(); err != nil {
				return err
			}
		case err := <-failed:
			return err
		}
	}
}

// withVerdicts adds the verdicts to records of the journal.
func (s *Server) withVerdicts(batch []journal.Record, replay *verdictReplay) []*feedRecord {
	records := make([]*feedRecord, len(batch))
	for i := range batch {
		verdict, ok := replay.apply(&batch[i])
		if !ok {
			verdict.Verdict, verdict.Reason, _ = s.opts.Projector.Verdict(batch[i].Sequence)
		}
		records[i] = &feedRecord{record: batch[i], verdict: verdict.Verdict, reason: verdict.Reason}
	}
	return records
}

// write sends the records that match the filter, and advances r.nextSequence
// past all records. isWritten reports whether any matched.
func (r *recordStream) write(records []*feedRecord) (isWritten bool, err error) {
	for _, entry := range records {
		r.nextSequence = entry.record.Sequence + 1
		if !r.filter.matches(&entry.record) || !r.server.mayReadRecord(r.part, &entry.record) {
			continue
		}
		text, err := entry.serverSentEvent()
		if err != nil {
			return false, err
		}
		if _, err := r.out.Write(text); err != nil {
			return false, errDisconnected
		}
		isWritten = true
	}

	if isWritten && r.out.flush() != nil {
		return false, errDisconnected
	}
	return isWritten, nil
}

// sendKeepAlive writes a comment, unless the server has lost the journal.
func (r *recordStream) sendKeepAlive() error {
	if err := r.server.staleViewError(); err != nil {
		return err
	}
	if r.out.send(keepAliveComment) != nil {
		return errDisconnected
	}
	return nil
}

// followView passes records to batches when the view has applied them, so that
// their verdicts are known.
func (s *Server) followView(ctx context.Context, from uint64, batches chan<- []journal.Record) error {
	return s.paced.Follow(ctx, from, func(batch []journal.Record) error {
		if err := s.opts.Projector.Wait(ctx, batch[len(batch)-1].Sequence); err != nil {
			return err
		}
		select {
		case batches <- batch:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
}

// writeProblem ends a stream with an event that has the error. A client that
// has disconnected, or a server that stops, needs none.
func (s *Server) writeProblem(ctx context.Context, out *eventStream, err error) {
	if ctx.Err() != nil {
		return
	}
	problem := toProblem(ctx, s.log, err)
	text, err := json.Marshal(&problem.Problem, json.Deterministic(true))
	if err == nil {
		_ = out.send("event: problem\ndata: " + string(text) + "\n\n")
	}
}
