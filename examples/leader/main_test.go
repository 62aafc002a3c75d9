//go:build long || servers

package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/journaldtest"
)

func TestYieldsWhenItsDiskFails(t *testing.T) {
	server := journaldtest.NewServer(t, "defaults: {policy: {health: {failureThreshold: 1}}}")
	dir := t.TempDir()
	first := await(t, start(t, server, "billing-1", dir))
	standby := start(t, server, "billing-2", t.TempDir())

	require.NoError(t, os.Rename(dir, filepath.Join(t.TempDir(), "gone")))
	second := await(t, standby)
	require.ErrorAs(t, context.Cause(first.ctx), new(*candidate.Yielded))
	require.Greater(t, second.epoch, first.epoch)
}

type term struct {
	ctx   context.Context
	epoch uint64
}

// start runs a candidate until the test ends, and returns its terms.
func start(t *testing.T, server *journaldtest.Server, name, dir string) <-chan term {
	terms, ended := make(chan term), make(chan error, 1)
	go func() {
		ended <- run(t.Context(), server.URL, name, dir, func(ctx context.Context, epoch uint64) error {
			select {
			case terms <- term{ctx, epoch}:
			case <-ctx.Done():
			}
			return bill(ctx, epoch)
		})
	}()
	t.Cleanup(func() { require.NoError(t, <-ended) })
	return terms
}

func await(t *testing.T, terms <-chan term) (next term) {
	select {
	case next = <-terms:
	case <-time.After(time.Minute):
		t.Fatal("the candidate was not elected")
	}
	return next
}
