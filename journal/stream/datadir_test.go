package stream_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/natsenv"
	"github.com/leadership-journal/journald/internal/testenv/virtual"
	"github.com/leadership-journal/journald/journal/stream"
)

func requireRefused(t *testing.T, opts stream.Options, remedy string) {
	t.Helper()
	_, err := stream.Open(bounded(t, time.Minute), opts)
	require.ErrorIs(t, err, stream.ErrWrongDataDir)
	require.ErrorContains(t, err, remedy)
}

// filled returns the directory of a single server with records.
func filled(t *testing.T, prefix string, records int) string {
	dir := t.TempDir()
	l := open(t, embedded(dir))
	_, err := l.Append(bounded(t, time.Minute), confirms(prefix, records)...)
	require.NoError(t, err)
	closeLog(t, l)
	return dir
}

func TestLostJournalIsNotReplacedByAnEmptyOne(t *testing.T) {
	dir := filled(t, "a", 1)
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "jetstream")))
	requireRefused(t, embedded(dir), "from a backup with `journald restore`")

	// An import that stores nothing leaves no empty journal either.
	importing := embedded(dir)
	importing.Importing = true
	closeLog(t, open(t, importing))
	_, err := stream.Open(bounded(t, time.Minute), embedded(dir))
	require.ErrorContains(t, err, "an import has stored no record")
}

func TestDirectoryOfAnExternalJournal(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		external := func(dir string) stream.Options {
			_, url := natsenv.Server(t)
			return stream.Options{URL: url, MaxBytes: 1 << 20, DataDir: dir}
		}
		first := external(t.TempDir())
		closeLog(t, open(t, first))
		closeLog(t, open(t, first))

		requireRefused(t, embedded(first.DataDir), "nats.url is not set")
		requireRefused(t, external(first.DataDir), "continue from a backup with `journald restore`")
		requireRefused(t, external(filled(t, "a", 1)), "the servers of nats.url have none")
	})
}

func TestDamagedRole(t *testing.T) {
	dir := filled(t, "a", 1)
	file := filepath.Join(dir, "role.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"mode":"sin`), 0o600))
	requireRefused(t, embedded(dir), "remove that file")
	require.NoError(t, os.Remove(file))
	require.Len(t, all(t, open(t, embedded(dir))), 1)
}
