//go:build servers && !race

package ledger_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// faultInjector makes one write fail, before or after it is done. It counts the
// writes to the bucket and to the journal.
type faultInjector struct {
	writes, failAt int
	done           bool
}

var errInjected = errors.New("a fault that was ordered")

func (f *faultInjector) write(do func() error) error {
	f.writes++
	if f.writes-1 != f.failAt {
		return do()
	}
	if f.done {
		if err := do(); err != nil {
			return err
		}
	}
	return errInjected
}

type faultyStore struct {
	jetstream.JetStream
	*faultInjector
}

func (f *faultyStore) PublishMsg(ctx context.Context, m *nats.Msg, opts ...jetstream.PublishOpt) (ack *jetstream.PubAck, err error) {
	err = f.write(func() (err error) {
		ack, err = f.JetStream.PublishMsg(ctx, m, opts...)
		return err
	})
	return ack, err
}

type faultyLog struct {
	journal.Log
	*faultInjector
}

func (f *faultyLog) Append(ctx context.Context, events ...journal.Event) (acks []journal.Ack, err error) {
	err = f.write(func() (err error) {
		acks, err = f.Log.Append(ctx, events...)
		return err
	})
	return acks, err
}

// After a failure of any write, done or not, the next run seals the whole
// journal correctly.
func TestCrashAtAnyWrite(t *testing.T) {
	for failAt := range 10 {
		for _, done := range []bool{false, true} {
			t.Run(fmt.Sprintf("write %d, done: %t", failAt, done), func(t *testing.T) {
				w := newTestLedger(t)
				w.appendEvents(600)
				f := &faultInjector{failAt: failAt, done: done}
				change := func(o *ledger.SealerOptions) {
					o.Store = ledger.New(&faultyStore{w.log.JetStream(), f}, 1)
					o.Log = &faultyLog{w.log, f}
					o.Every = 250
				}
				k, err := startSealing(t.Context(), w.newSealer(change))
				require.NoError(t, err)
				err = k.sealUntil(t.Context(), w.log, w.last(), 100)
				for range 3 {
					if err != nil {
						break
					}
					w.appendEvents(300)
					err = k.sealUntil(t.Context(), w.log, w.last(), 100)
				}
				require.ErrorIs(t, err, errInjected)

				k = w.seal() // like after a restart
				w.appendEvents(1)
				require.NoError(t, k.sealUntil(t.Context(), w.log, w.last(), 100))
				w.appendEvents(1)
				newest := w.seal()
				w.checkNewest(newest.view.Sequence())
				finished, err := w.store.CompleteLeaves(t.Context())
				require.NoError(t, err)
				require.Equal(t, newest.view.Sequence()/seal.TileWidth*seal.TileWidth, finished)
			})
		}
	}
}
