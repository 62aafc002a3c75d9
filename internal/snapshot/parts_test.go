package snapshot_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

const manyGroups = 600

// viewOfManyGroups returns one whose snapshot has several frames and several chunks.
func (w *testArchive) viewOfManyGroups() *view.View {
	var all []journal.Event
	for i := range manyGroups {
		var address strings.Builder
		for range 30 {
			address.WriteString(rand.Text())
		}
		pair := events(0, 2)
		pair[1].Data.(*journal.Confirm).Address = address.String()
		for j := range pair {
			pair[j].ID, pair[j].Group = fmt.Sprint(i, "-", j), fmt.Sprint("g", i)
		}
		all = append(all, pair...)
	}
	_, err := w.log.Append(w.tb.Context(), all[:manyGroups]...)
	require.NoError(w.tb, err)
	_, err = w.log.Append(w.tb.Context(), all[manyGroups:]...)
	require.NoError(w.tb, err)
	v := view.New()
	v.KeepVerdicts()
	w.applyUpTo(v, 2*manyGroups)
	return v
}

// oneOlder is an archive with one snapshot, which can't be read as a whole.
type oneOlder struct {
	snapshot.Older
	snapshot snapshot.Snapshot
	content  []byte
}

func (o *oneOlder) LastCut() uint64                { return o.snapshot.Sequence }
func (o *oneOlder) Snapshots() []snapshot.Snapshot { return []snapshot.Snapshot{o.snapshot} }
func (o *oneOlder) GetSnapshotRange(_ context.Context, _ snapshot.Snapshot, offset, length int64) ([]byte, error) {
	return o.content[offset:][:length], nil
}

func TestSnapshotIsReadByGroup(t *testing.T) {
	t.Parallel()
	w := newTestArchive(t)
	whole := w.viewOfManyGroups()
	check := func(store *snapshot.Store, maxGroups int) {
		t.Helper()
		for _, group := range []string{"a", "g0", "g333", "g4000", "g99", "z"} {
			got, err := store.GroupView(t.Context(), group, acceptAll)
			require.NoError(t, err)
			require.LessOrEqual(t, len(got.Groups()), maxGroups)
			want, err := view.Restore(strings.NewReader(string(snapshotText(t, whole))))
			require.NoError(t, err)
			got.Narrow(group)
			want.Narrow(group)
			require.Equal(t, string(snapshotText(t, want)), string(snapshotText(t, got)))
		}
	}

	last, err := w.log.Read(t.Context(), whole.Sequence(), 1)
	require.NoError(t, err)
	packed, content, err := snapshot.Pack(whole, &last[0])
	require.NoError(t, err)
	older := &oneOlder{snapshot: packed, content: content}
	archived, err := snapshot.New(w.log.JetStream(), snapshot.Options{Records: w.log, Older: older, MaxBytes: 1 << 20, Logger: w.logger})
	require.NoError(t, err)
	check(archived, manyGroups/4)

	_, err = w.store.Save(t.Context(), whole)
	require.NoError(t, err)
	require.Greater(t, w.infos()[0].Chunks, uint32(2))
	check(w.store, manyGroups/4)
	text, err := w.store.Text(t.Context(), w.list()[0])
	require.NoError(t, err)
	require.Equal(t, snapshotText(t, whole), text, "a reader that knows no index gets the same text")
	verdict, _, _ := w.newestView().Trail().Verdicts.Get(1)
	require.Equal(t, view.Applied, verdict)

	w.putObject(packed.Name(), compress(t, text)) // without an index
	check(w.store, manyGroups)
	require.Equal(t, whole.Sequence(), w.newestView().Trail().Since)

	whole.Group("g333").Paused = true // the index keeps the former hash
	_, altered, err := snapshot.Pack(whole, &last[0])
	require.NoError(t, err)
	w.putObject(packed.Name(), altered)
	got, err := w.store.GroupView(t.Context(), "g333", acceptAll)
	require.NoError(t, err)
	require.Zero(t, got.Sequence(), "an altered group is refused")
}

// A listing makes NATS load a block for each snapshot, so it is read again only after a change, by any process.
func TestListingIsKeptUntilTheStoreChanges(t *testing.T) {
	t.Parallel()
	w := newTestArchive(t)
	w.append(20)
	first, err := w.store.Save(t.Context(), w.viewAt(10))
	require.NoError(t, err)
	conn := w.log.JetStream().Conn()
	consumers, err := conn.SubscribeSync("$JS.API.CONSUMER.CREATE.OBJ_" + snapshot.Bucket + ".>")
	require.NoError(t, err)
	requireListed := func(snapshots, reads int) {
		t.Helper()
		require.Len(t, w.list(), snapshots)
		require.Len(t, w.list(), snapshots)
		require.NoError(t, conn.Flush())
		made, _, err := consumers.Pending()
		require.NoError(t, err)
		require.Equal(t, reads, made)
	}
	requireListed(1, 0)

	require.NoError(t, w.objects().Delete(t.Context(), first.Name()))
	requireListed(0, 1)

	_, err = w.newStore(100<<20).Save(t.Context(), w.viewAt(20))
	require.NoError(t, err)
	require.Len(t, w.list(), 1)
}
