package natslog

import (
	"context"
	"fmt"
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
// and doesn't tell where that message is. Messages can't be looked up by id
// either. So this scans the headers of all records that are recent enough for
// the server to remember. The next attempt then sends only the other events.
//
// Any replica may serve the scan. If it is behind and lacks a record, the
// server refuses the request again, and the scan is repeated.
func (l *Log) acknowledgeStored(r *appendRequest) error {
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
	pending := r.pendingMessages()
	if err := l.acknowledgeSelected(ctx, recent, pending); err != nil || len(r.pendingMessages()) < len(pending) {
		return err
	}
	// After a step of its clock the server remembers ids for longer, and can't seek by time.
	return l.acknowledgeSelected(ctx, consumerConfigFrom(info.Last-min(info.Last, 32*newestRecordsSearched)+1), pending)
}

// newestRecordsSearched limits a search that delays other callers. Most repeated
// events are among the newest, because they were stored just before an outage.
const newestRecordsSearched = 2 * maxPageSize

// acknowledgeNewest is like acknowledgeStored for several requests, but looks
// only at the newest records, and only for a short time.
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

	ctx, cancel := context.WithTimeout(l.lifetime, 2*attemptTimeout)
	defer cancel()
	info, err := l.Info(ctx)
	if err != nil {
		return err
	}
	from := info.Last - min(info.Last, newestRecordsSearched) + 1
	return l.acknowledgeSelected(ctx, consumerConfigFrom(from), items)
}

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
