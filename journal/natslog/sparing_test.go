package natslog

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"encoding/json/jsontext"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// Sparing readers pass each record once and in order, although they take them
// from several consumers.
func TestSparingReadersSpanWindows(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	ctx := bounded(t, 2*time.Minute)
	const count = 30
	for i := range count {
		e := confirm(fmt.Sprint("large-", i))
		e.Extensions = jsontext.Value(`{"pad":"` + strings.Repeat("x", 200_000) + `"}`)
		_, err := l.Append(ctx, e)
		require.NoError(t, err)
	}

	next, consumers := uint64(1), map[string]bool{}
	errDone := errors.New("done")
	require.ErrorIs(t, SparingLog{l}.Follow(ctx, 1, func(batch []journal.Record) error {
		require.Less(t, (len(batch)-1)*200_000, maxReadBatchBytes)
		for name := range l.stream.ConsumerNames(ctx).Name() {
			consumers[name] = true
		}
		for i := range batch {
			require.Equal(t, next, batch[i].Sequence)
			next++
		}
		if next > count {
			return errDone
		}
		return nil
	}), errDone)
	require.GreaterOrEqual(t, len(consumers), 3, "6 MB don't fit into two windows")

	next = 1
	require.NoError(t, l.Select(ctx, Selection{}, func(r *journal.Record) bool {
		require.Equal(t, next, r.Sequence)
		next++
		return true
	}))
	require.EqualValues(t, count+1, next)
}

func TestLongReadsKeepOffTheConnectionOfNewRecords(t *testing.T) {
	const records = 500
	ctx, l := bounded(t, time.Minute), open(t, embedded(t.TempDir()))
	_, err := l.Append(ctx, confirms("a", records)...)
	require.NoError(t, err)

	before, read := l.consumerJS.Conn().Stats().InMsgs, 0
	require.NoError(t, l.Select(ctx, Selection{}, func(*journal.Record) bool { read++; return true }))
	require.Equal(t, records, read)
	require.Less(t, l.consumerJS.Conn().Stats().InMsgs-before, uint64(records))
}
