package natslog

import (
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
	missing := map[string]*outgoingMessage{} // by id
	for _, it := range r.pendingMessages() {
		missing[it.id] = it
	}

	info, err := l.Info(l.lifetime)
	if err != nil {
		return err
	}
	start := info.LastTime.Add(-duplicateWindow - clockSkew)
	recent := jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartTimePolicy,
		OptStartTime:  &start,
		HeadersOnly:   true,
	}

	err = l.selectRecords(l.lifetime, recent, func(record *journal.Record) bool {
		id := record.Raw // with HeadersOnly, Raw holds the message id
		if it := missing[string(id)]; it != nil {
			it.ack = journal.Ack{Sequence: record.Sequence, Duplicate: true}
			delete(missing, it.id)
		}
		return len(missing) > 0 && r.ctx.Err() == nil
	})
	if err != nil {
		return fmt.Errorf("look for stored ids: %w", err)
	}
	return nil
}
