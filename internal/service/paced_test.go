package service

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

// endlessLog has any number of records of 1 MiB.
type endlessLog struct{ history.Log }

func TestReadsKeepThePaceOfTheirIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := &access.Control{Limits: access.Limits{{To: []string{"a"}, ReadBytes: 2 << 20}}}
		paced := &pacedJournal{Log: endlessLog{}, service: &Service{opts: Options{Access: func() *access.Control { return control }}}}
		for name, want := range map[string]time.Duration{"a": 4 * time.Second, "b": 0} {
			began, count := time.Now(), 0
			require.ErrorIs(t, paced.Follow(access.WithIdentity(t.Context(), &access.Identity{Name: name}), 1, func([]journal.Record) error {
				if count++; count == 10 {
					return io.EOF
				}
				return nil
			}), io.EOF)
			require.Equal(t, want, time.Since(began), name)
		}
	})
}

func TestALongReadGivesWayButKeepsHalfItsSpeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const batches, work = 20, 10 * time.Millisecond
		s := &Service{opts: Options{Log: absentLog{}, SparingLog: endlessLog{}, Access: func() *access.Control { return nil }}}
		read := func(eventTakes time.Duration) time.Duration {
			began, count := time.Now(), 0
			require.ErrorIs(t, (&pacedJournal{Log: s.opts.Log, service: s}).Follow(t.Context(), 1, func([]journal.Record) error {
				if count++; count > batches {
					return io.EOF
				}
				if count == batches/2 {
					time.AfterFunc(eventTakes, s.rightOfWay.take())
				}
				sleep.For(t.Context(), work)
				return nil
			}), io.EOF)
			return time.Since(began)
		}
		require.Equal(t, batches*work, read(work/2))
		require.Equal(t, batches*work+4*work, read(5*work), "it waits for the rest of the event")
		defer s.rightOfWay.take()()
		require.Equal(t, 2*batches*work, read(0))
	})
}

// absentLog must not be read.
type absentLog struct{ history.Log }

func (endlessLog) Follow(_ context.Context, _ uint64, fn func([]journal.Record) error) (err error) {
	for batch := []journal.Record{{Raw: make([]byte, 1<<20)}}; err == nil; {
		err = fn(batch)
	}
	return err
}
