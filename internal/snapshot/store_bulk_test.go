//go:build servers && !race

package snapshot_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/view"
)

// An invalid snapshot is logged and skipped for the one below it.
func TestInvalidSnapshotIsSkipped(t *testing.T) {
	w := newTestArchive(t)
	w.append(300)
	w.saveAt(100)
	valid := w.viewAt(200)
	text := snapshotText(t, valid)
	w.saveAt(200)
	leaf := ""
	for _, info := range w.infos() {
		if strings.HasPrefix(info.Name, "200.") {
			leaf = info.Name[len(info.Name)-64:]
		}
	}
	w.removeSnapshot(200)
	name := func(sequence uint64, at int64, hash string) string {
		return fmt.Sprintf("%d.%d.%s.%s", sequence, at, hash, leaf)
	}
	validName := name(200, valid.Time().UnixNano(), valid.Hash())
	edited := bytes.Replace(text, []byte("web-1"), []byte("web-9"), 1)
	require.NotEqual(t, text, edited)
	for title, store := range map[string]func(){
		"no compressed text":  func() { w.putObject(validName, text) },
		"cut off":             func() { packed := compress(t, text); w.putObject(validName, packed[:len(packed)-9]) },
		"nothing":             func() { w.putObject(validName, nil) },
		"not a snapshot":      func() { w.putObject(validName, compress(t, []byte(`{"version":1}`))) },
		"edited":              func() { w.putObject(validName, compress(t, edited)) },
		"more after it":       func() { w.putObject(validName, compress(t, append(bytes.Clone(text), '{'))) },
		"of another sequence": func() { w.putObject(name(201, valid.Time().UnixNano(), valid.Hash()), compress(t, text)) },
		"of another time":     func() { w.putObject(name(200, valid.Time().UnixNano()+1, valid.Hash()), compress(t, text)) },
		"of another view":     func() { w.putObject(name(200, valid.Time().UnixNano(), view.New().Hash()), compress(t, text)) },
		"a newer version's": func() {
			w.putObject(validName, compress(t, bytes.Replace(text, []byte(`"version":`), []byte(`"version":9`), 1)))
		},
		"of another journal": func() { w.putObject(validName[:len(validName)-64]+strings.Repeat("0", 64), compress(t, text)) },
		"without its parts": func() {
			w.putObject(validName, compress(t, text))
			w.purge("$O." + snapshot.Bucket + ".C." + w.nuid(validName))
		},
		"with a foreign parts": func() { w.putObject(validName, compress(t, text)); w.flip(validName) },
	} {
		t.Run(title, func(t *testing.T) {
			store()
			require.Len(t, w.list(), 2)
			require.EqualValues(t, 100, w.newestView().Sequence())
			require.Contains(t, w.logs.String(), "skipped an invalid snapshot")
			for _, info := range w.infos() {
				if !strings.HasPrefix(info.Name, "100.") {
					require.NoError(t, w.objects().Delete(t.Context(), info.Name))
				}
			}
		})
	}
	w.putObject(validName, compress(t, text))
	require.EqualValues(t, 200, w.newestView().Sequence(), "the sound one is used")
}

func (w *testArchive) nuid(name string) string {
	w.tb.Helper()
	info, err := w.objects().GetInfo(w.tb.Context(), name)
	require.NoError(w.tb, err)
	return info.NUID
}

func (w *testArchive) purge(subject string) {
	w.tb.Helper()
	require.NoError(w.tb, w.stream().Purge(w.tb.Context(), jetstream.WithPurgeSubject(subject)))
}

// flip changes a bit in an object's only part.
func (w *testArchive) flip(name string) {
	w.tb.Helper()
	subject := "$O." + snapshot.Bucket + ".C." + w.nuid(name)
	m, err := w.stream().GetLastMsgForSubject(w.tb.Context(), subject)
	require.NoError(w.tb, err)
	w.purge(subject)
	m.Data[len(m.Data)/2] ^= 1
	_, err = w.log.JetStream().Publish(w.tb.Context(), subject, m.Data)
	require.NoError(w.tb, err)
}

func TestStoreSizeIsLimited(t *testing.T) {
	w := newTestArchive(t)
	w.append(2000)
	w.saveAt(2000)
	bound := w.list()[0].Bytes * 5
	w.store = w.newStore(int64(bound))
	w.saveAt(200, 400, 600, 800, 1000, 1200, 1400, 1600, 1800, 2000)
	taken := uint64(0)
	for _, s := range w.list() {
		taken += s.Bytes
	}
	require.LessOrEqual(t, taken, bound)
	all := w.sequences()
	require.GreaterOrEqual(t, len(all), 4)
	require.Subset(t, all, []uint64{1800, 2000})
}
