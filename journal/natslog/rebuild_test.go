package natslog

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStopDuringARebuildUndoesIt(t *testing.T) {
	l, _ := openWithReader(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	err := l.Rebuild(ctx, func(ctx context.Context, _ uint64) error { stop(); return ctx.Err() })
	require.ErrorIs(t, err, context.Canceled)

	require.NoError(t, SettleRebuild(t.Context(), l.js, "another", l.logger))
	_, err = l.Append(bounded(t, time.Minute), confirm("new"))
	require.NoError(t, err)
	require.False(t, l.HasRetention())
}
