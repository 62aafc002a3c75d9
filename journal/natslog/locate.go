package natslog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/journal"
)

// clockSkew is the tolerated difference between the clocks of successive
// leaders of the stream, which set the timestamps of its records.
const clockSkew = 30 * time.Second

// acknowledgeStored finds the events of a request that are already stored, and
// acknowledges them as duplicates.
//
// JetStream refuses a whole atomic batch if it knows one of the message ids,
// and doesn't tell where that message is. Only a replicated stream can look an
// id up. Otherwise this scans the headers of all records that are recent enough
// for the server to remember. The next attempt then sends only the other events.
//
// Any replica may serve the scan. If it is behind and lacks a record, the
// server refuses the request again, and the scan is repeated.
func (l *Log) acknowledgeStored(r *appendRequest) error {
	pending := r.pendingMessages()
	if l.isReplicated() {
		if err := l.lookUpIDs(pending); err != nil || len(r.pendingMessages()) < len(pending) {
			return errors.Join(err, l.confirmAcks([]*appendRequest{r}))
		}
	}

	info, err := l.Info(l.lifetime)
	if err != nil {
		return err
	}
	start := info.LastTime.Add(-duplicateWindow - clockSkew)
	recent := jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartTimePolicy,
		OptStartTime:  &start,
	}
	ctx, cancel := context.WithCancel(l.lifetime)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	if err := l.acknowledgeSelected(ctx, recent, pending); err != nil || len(r.pendingMessages()) < len(pending) {
		return err
	}
	// After a step of its clock the server remembers ids for longer, and can't seek by time.
	return l.acknowledgeSelected(ctx, consumerConfigFrom(info.Last-min(info.Last, 32*newestRecordsSearched)+1), pending)
}

// newestRecordsSearched limits a search that delays other callers. Most repeated
// events are among the newest, because they were stored just before an outage.
const newestRecordsSearched = 2 * maxPageSize

// acknowledgeNewest is like acknowledgeStored for several requests, but never scans a
// replicated stream. Of another it scans only the newest records, for a short time.
func (l *Log) acknowledgeNewest(batch []*appendRequest) error {
	var items []*outgoingMessage
	for _, r := range batch {
		// After an unknown outcome, the record may be this request's own.
		if !r.outcomeUnknown {
			items = append(items, r.pendingMessages()...)
		}
	}
	if len(items) == 0 {
		return nil
	}
	if l.isReplicated() {
		return l.lookUpIDs(items)
	}

	ctx, cancel := context.WithTimeout(l.lifetime, 2*attemptTimeout)
	defer cancel()
	info, err := l.Info(ctx)
	if err != nil {
		return err
	}
	from := info.Last - min(info.Last, newestRecordsSearched) + 1
	return l.acknowledgeSelected(ctx, consumerConfigFrom(from), items)
}

// unreachableSequence is the end of no journal.
const unreachableSequence = 1 << 62

// lookUpIDs acknowledges the messages whose ids the stream's leader remembers.
//
// Each id is sent on a condition that can't hold, so nothing is stored. A replicated
// stream checks the id first, and answers with its sequence. A scan would need a
// consumer, during whose creation NATS waits for the disk with a lock that its
// routes need. On a slow disk that stops all renewals.
func (l *Log) lookUpIDs(items []*outgoingMessage) error {
	ctx, cancel := l.attempts.Begin(l.lifetime, attemptTimeout)
	defer cancel()

	errs := make([]error, len(items))
	var lookups sync.WaitGroup
	for i, it := range items {
		lookups.Go(func() {
			ack, err := l.js.Publish(ctx, it.msg.Subject, nil,
				jetstream.WithMsgID(it.id), jetstream.WithExpectLastSequence(unreachableSequence), jetstream.WithRetryAttempts(0))
			if err == nil {
				it.ack = journal.Ack{Sequence: ack.Sequence, Duplicate: true}
			} else if publishOutcomeOf(err) != outcomeRefused {
				errs[i] = fmt.Errorf("look up the id %s: %w", it.id, err)
			}
		})
	}
	lookups.Wait()
	return cmp.Or(errs...)
}

func (l *Log) isReplicated() bool { return l.stream.CachedInfo().Config.Replicas > 1 }

// acknowledgeSelected acknowledges the messages whose ids are among the selected
// records as duplicates.
func (l *Log) acknowledgeSelected(
	ctx context.Context, selection jetstream.ConsumerConfig, items []*outgoingMessage,
) error {
	missing := map[string]*outgoingMessage{} // by id
	for _, it := range items {
		missing[it.id] = it
	}

	selection.HeadersOnly = true
	err := l.selectRecords(ctx, selection, func(record *journal.Record) bool {
		id := record.Raw // with HeadersOnly, Raw holds the message id
		if it := missing[string(id)]; it != nil {
			it.ack = journal.Ack{Sequence: record.Sequence, Duplicate: true}
			delete(missing, it.id)
		}
		return len(missing) > 0
	})
	if err != nil {
		return fmt.Errorf("look for stored ids: %w", err)
	}
	return nil
}
