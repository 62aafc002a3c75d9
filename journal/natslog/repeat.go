package natslog

import (
	"context"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/journal"
)

// An event is a repeat only of one with the same group and principal, but
// JetStream compares nothing except message ids. A message is first sent with its
// plain id, source|id. Publishers on NATS use that too, so their retries are
// recognized, and a new id costs one round trip.
//
// If the plain id is known, the request leaves the queue with its other events
// unsent, and its caller reads the record:
//
//	the record is of                  the event is
//	another group or principal        sent again, with its scoped id
//	the same, with the same content   a duplicate
//	the same, with other content      refused, with the whole request

// checkRepeats decides on each message that was acknowledged as a duplicate.
func (l *Log) checkRepeats(ctx context.Context, r *appendRequest) error {
	for _, it := range r.messages {
		if !it.isUncheckedRepeat() {
			continue
		}
		raw, err := l.readRaw(ctx, it.ack.Sequence)
		if err != nil {
			return fmt.Errorf("read record %d, which has the id of an event: %w", it.ack.Sequence, err)
		}

		first, err := journal.Decode(raw)
		switch {
		case err == nil && it.event.HasIDOf(&first):
			if err := it.event.CheckRepeatOf(&first); err != nil {
				return fmt.Errorf("%w (record %d)", err, it.ack.Sequence)
			}
			it.isChecked = true
		case isScoped(it.id):
			return fmt.Errorf("%w: by record %d, which is another event", journal.ErrIDReused, it.ack.Sequence)
		default:
			it.useScopedID()
		}
	}
	return nil
}

func (it *outgoingMessage) isUncheckedRepeat() bool { return it.ack.Duplicate && !it.isChecked }

// useScopedID makes the message pending again, under its scoped id.
func (it *outgoingMessage) useScopedID() {
	it.id, it.ack = scopedID(it.event), journal.Ack{}
	it.msg.Header.Set(jetstream.MsgIDHeader, it.id)
}

func scopedID(e *journal.Event) string { return escapeHeader(e.ScopedID()) }

func isScoped(id string) bool { return strings.HasPrefix(id, "|") }

// findStored returns the sequence of a message that was stored recently. Its
// scoped id comes first, because the server may have forgotten the other event
// with its plain id by now. The caller must hold q.mu.
func (q *commitQueue) findStored(it *outgoingMessage) (uint64, bool) {
	if q.recentlyStored.scoped > 0 {
		if sequence, ok := q.recentlyStored.find(scopedID(it.event)); ok {
			it.useScopedID()
			return sequence, true
		}
	}
	return q.recentlyStored.find(it.id)
}

// noteStored remembers a scoped id that any instance has stored.
func (q *commitQueue) noteStored(id string, sequence uint64) {
	if isScoped(id) {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.recentlyStored.add(id, sequence)
	}
}
