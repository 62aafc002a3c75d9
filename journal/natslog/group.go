package natslog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
)

// Intervals for detecting a stalled consumer. They are longer than those of
// Follow, because many processes may follow a group.
const (
	// groupHeartbeatInterval is how often an idle server sends a heartbeat.
	groupHeartbeatInterval = time.Second
	// stallCheckInterval is how often a follower checks that messages arrive.
	stallCheckInterval = 2500 * time.Millisecond
	// streamLeaderPollInterval is how often an idle follower asks the stream's
	// leader whether it has missed a record.
	streamLeaderPollInterval = 20 * time.Second
)

// FollowGroup calls fn with the records that determine a group's state: those
// of the group, and the takeovers of projectors. They come in order, first the
// stored ones, then new ones, until ctx ends or fn fails. If the server can't
// be reached, FollowGroup waits, and continues after the last record that it
// has passed to fn.
//
// The parameter current is true once fn has received every record that was
// acknowledged before FollowGroup was called. To report this, FollowGroup may
// call fn without records.
//
// FollowGroup detects records that are lost on the way from the server. Only
// [Log.Follow] detects records that the server itself has lost. If the journal
// was restored from a backup meanwhile, the error wraps [journal.ErrRestored].
func (l *Log) FollowGroup(
	ctx context.Context, group string, fn func(records []journal.Record, current bool) error,
) error {
	f := &groupFollower{
		log:       l,
		onRecords: fn,
		subjects:  []string{journal.Subjects(group), journal.Subject("_", "", "takeover")},
	}
	return l.readWithRestarts(ctx, func() uint64 { return f.lastSequence }, f.readFromConsumer)
}

// groupFollower is the state of one call of FollowGroup. Only the goroutine of
// that call uses it.
//
// It reads through a JetStream consumer that filters by subject.
// When a consumer fails, the next one resumes after lastSequence. Because of
// the filter, gaps in the sequences are normal, and so are long times without a
// record. The follower therefore asks the stream's leader for the newest
// matching record to learn whether it has caught up, or is stalled.
type groupFollower struct {
	log          *Log
	onRecords    func([]journal.Record, bool) error
	subjects     []string
	lastSequence uint64    // sequence of the last record that fn has received
	lastTime     time.Time // latest time of the records that fn has received
	caughtUp     bool      // fn was told that it is up to date
}

// readFromConsumer reads records with one consumer, until an error.
func (f *groupFollower) readFromConsumer(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if conn := f.log.consumerJS.Conn(); conn.IsClosed() {
		cause := cmp.Or(conn.LastError(), nats.ErrConnectionClosed)
		return &permanentError{fmt.Errorf("the connection to NATS is closed for good: %w", cause)}
	}
	defer natsconn.CancelOnDisconnect(f.log.consumerJS.Conn(), cancel)()

	if err := f.checkBeginning(ctx); err != nil {
		return err
	}
	newest, err := f.checkNewestSequence(ctx)
	if err != nil {
		return err
	}

	r := &reader{hasSubjectFilter: true}
	selection := consumerConfigFrom(f.lastSequence+1, f.subjects...)
	deliver := func(ctx context.Context, _ *jetstream.ConsumerInfo) error {
		// A cut may have come before the consumer.
		if err := f.checkBeginning(ctx); err != nil {
			return err
		}
		return f.deliver(ctx, r, newest)
	}
	return f.log.runConsumer(ctx, r, groupHeartbeatInterval, selection, deliver)
}

// checkBeginning returns a permanent error if the stream no longer has the next
// record. A consumer would go on after it, and fn would derive wrong leaders.
func (f *groupFollower) checkBeginning(ctx context.Context) error {
	info, err := f.log.Info(ctx)
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return &permanentError{streamGoneError(err)}
	case err != nil:
		return err
	case f.log.HasRetention() || info.isFromGateway:
		return &permanentError{mustAskError{}}
	case info.First > f.lastSequence+1:
		return &permanentError{holeError(f.lastSequence+1, info.First-1, info.Last)}
	}
	return nil
}

// mustAskError ends a client that folds its group on a stream that may be cut.
// Nothing is damaged, but callers know from [journal.ErrHole] not to try again.
type mustAskError struct{}

func (mustAskError) Error() string {
	return "retention may cut the stream, which this client reads itself: restart it, so that it asks journald"
}

func (mustAskError) Unwrap() error { return journal.ErrHole }

// checkNewestSequence returns the sequence of the newest record. It returns a
// permanent error if the journal was restored since fn has received records.
//
// A journal that is too short proves nothing: the server may be cut off, or a
// new leader of the stream may not have all records yet. But a restored journal
// is continued later, with a takeover. So a record up to lastSequence that is
// younger than all received ones must have taken the place of another.
func (f *groupFollower) checkNewestSequence(ctx context.Context) (uint64, error) {
	newest, err := f.askNewestSequence(ctx)
	if err != nil || f.lastSequence == 0 {
		return newest, err
	}

	if newest > 0 {
		// The records may have been imported into a new stream, with their times.
		if err := f.log.reloadImported(ctx); err != nil {
			return 0, err
		}
		m, err := f.log.getMessage(ctx, min(newest, f.lastSequence))
		if err != nil {
			return 0, err
		}
		if recordTime(f.log.Imported(), m.Sequence, m.Time, &nats.Msg{Header: m.Header}).After(f.lastTime) {
			f.log.forgetSequences()
			return 0, &permanentError{fmt.Errorf("%w: it lacks the record %d that was read before",
				journal.ErrRestored, f.lastSequence)}
		}
	}
	if newest < f.lastSequence {
		return 0, fmt.Errorf("the server has the records up to %d, and %d was read before: "+
			"it lags, or the journal was restored and journald has not started yet", newest, f.lastSequence)
	}
	return newest, nil
}

func (l *Log) reloadImported(ctx context.Context) error {
	return l.retry(ctx, "ask the stream's leader", func(ctx context.Context) error {
		info, err := l.stream.Info(ctx)
		if err != nil {
			return err
		}
		imported, err := readImportedMetadata(&info.Config)
		if err == nil {
			l.lastImportedSequence.Store(imported)
		}
		return err
	})
}

// forgetSequences drops the sequences that appends remember from before a restore.
func (l *Log) forgetSequences() {
	l.newestStored.Store(0)
	l.queue.mu.Lock()
	defer l.queue.mu.Unlock()
	l.queue.recentlyStored = newRecentIDs()
}

// askNewestSequence asks the stream's leader for the newest record on the
// group's subjects. It returns its sequence, or 0 if there is none.
func (f *groupFollower) askNewestSequence(ctx context.Context) (newest uint64, err error) {
	for _, subject := range f.subjects {
		err := f.log.retry(ctx, "ask the stream's leader", func(ctx context.Context) error {
			m, err := f.log.stream.GetLastMsgForSubject(ctx, subject)
			if err == nil {
				newest = max(newest, m.Sequence)
			}
			if errors.Is(err, jetstream.ErrMsgNotFound) {
				return nil
			}
			return err
		})
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			return 0, &permanentError{streamGoneError(err)}
		}
		if err != nil {
			return 0, err
		}
	}
	return newest, nil
}

// deliver passes batches of records to fn, until the consumer fails. The
// parameter newest is the newest record when the consumer started. Once fn has
// received it, fn is up to date.
func (f *groupFollower) deliver(ctx context.Context, r *reader, newest uint64) error {
	if f.lastSequence >= newest {
		if err := f.passBatch(nil, newest); err != nil {
			return err
		}
	}

	ticker := time.NewTicker(stallCheckInterval)
	defer ticker.Stop()
	last := &stallCheck{streamLeaderAskedAt: time.Now()}
	for {
		select {
		case batch := <-r.batches:
			if ctx.Err() != nil {
				// A canceled reader drops batches, so this one may follow a gap.
				return context.Cause(ctx)
			}
			if err := f.passBatch(batch, newest); err != nil {
				return err
			}
		case <-ticker.C:
			if err := f.checkStalled(ctx, last, r); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// passBatch passes records to fn. An empty batch is passed only to tell fn for
// the first time that it is up to date.
func (f *groupFollower) passBatch(batch []journal.Record, newest uint64) error {
	for i := range batch {
		f.lastSequence = batch[i].Sequence
		if batch[i].Time.After(f.lastTime) {
			f.lastTime = batch[i].Time
		}
	}
	wasCurrent := f.caughtUp
	f.caughtUp = wasCurrent || f.lastSequence >= newest
	if len(batch) == 0 && wasCurrent {
		return nil
	}

	if err := f.onRecords(batch, f.caughtUp); err != nil {
		return &permanentError{err}
	}
	return nil
}

// stallCheck is a consumer's progress at the last check for a stall.
type stallCheck struct {
	messagesReceived    uint64    // count of received messages, including heartbeats
	lastSequence        uint64    // sequence of the last record passed to fn
	expectedSequence    uint64    // sequence that must arrive before the next check, or 0
	streamLeaderAskedAt time.Time // when the leader was last asked, or progress was last seen
}

// checkStalled returns an error if the consumer has missed records or messages.
//
// If no message has arrived since the last check, the connection or the server
// has failed. If no record has arrived for a while, it asks the stream's leader
// for the newest one.
func (f *groupFollower) checkStalled(ctx context.Context, last *stallCheck, r *reader) (err error) {
	received := r.messagesReceived.Load()
	silent := received == last.messagesReceived // not even a heartbeat has arrived
	idle := f.lastSequence == last.lastSequence // no record was passed to fn
	last.messagesReceived = received
	last.lastSequence = f.lastSequence

	jitter := rand.N(streamLeaderPollInterval / 4) //nolint:gosec // spreads load, nothing else
	switch {
	case len(r.batches) > 0 || !idle:
		last.expectedSequence = 0
		last.streamLeaderAskedAt = time.Now()
	case silent:
		return errServerSilent
	case last.expectedSequence > f.lastSequence:
		return fmt.Errorf("record %d does not come, which the stream's leader has",
			last.expectedSequence)
	case time.Since(last.streamLeaderAskedAt) > streamLeaderPollInterval+jitter:
		last.streamLeaderAskedAt = time.Now()
		last.expectedSequence, err = f.askNewestSequence(ctx)
	}
	return err
}
