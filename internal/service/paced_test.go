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

func (endlessLog) Follow(_ context.Context, _ uint64, fn func([]journal.Record) error) (err error) {
	for batch := []journal.Record{{Raw: make([]byte, 1<<20)}}; err == nil; {
		err = fn(batch)
	}
	return err
}
