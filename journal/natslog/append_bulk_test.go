//go:build servers && !race

package natslog

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestBatchIsAllOrNothing(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		bad := confirm("b")
		bad.ID = "\xff" // not UTF-8
		_, err := l.Append(ctx, confirm("a"), bad)
		require.ErrorIs(t, err, journal.ErrInvalid)
		require.ErrorContains(t, err, "event 2 of 2")

		big := confirm("c")
		big.Data.(*journal.Confirm).Address = strings.Repeat("x", journal.MaxSize)
		_, err = l.Append(ctx, confirm("a"), big)
		require.ErrorIs(t, err, journal.ErrInvalid)

		_, err = l.Append(ctx, confirm("a"), journal.Event{ID: "x", Source: "s"})
		require.ErrorIs(t, err, journal.ErrInvalid)

		_, err = l.Append(ctx, confirms("d", 1001)...)
		require.ErrorIs(t, err, journal.ErrInvalid)
		require.ErrorContains(t, err, "at most 1000")

		large := confirms("e", 300)
		for i := range large {
			large[i].Data.(*journal.Confirm).Address = strings.Repeat("x", 60_000)
		}
		_, err = l.Append(ctx, large...)
		require.ErrorIs(t, err, journal.ErrInvalid)
		require.ErrorContains(t, err, "bytes at once")
		require.Empty(t, readAll(t, l))

		acks, err := l.Append(ctx, confirms("f", 1000)...)
		require.NoError(t, err)
		require.EqualValues(t, 1, acks[0].Sequence)
		require.EqualValues(t, 1000, acks[999].Sequence)
		acks, err = l.Append(ctx, large[:250]...)
		require.NoError(t, err)
		require.EqualValues(t, 1250, acks[249].Sequence)
	})
}
