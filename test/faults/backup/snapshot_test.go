//go:build faults

package backup_test

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func TestRestoreTrustsNoWrongSnapshot(t *testing.T) {
	s := newSite(t, 1)
	s.start()
	s.saveCheckpoint(s.publish(5))
	s.stop(syscall.SIGTERM, s.members...)
	s.lose()

	// Each view lacks the group g. The last one follows all checkpoints.
	a, err := segment.Open(t.Context(), s.path("archive"), blob.S3Options{})
	require.NoError(t, err)
	var records []journal.Record
	require.NoError(t, a.Each(t.Context(), 1, a.Last(), nil, func(batch []journal.Record) error {
		records = append(records, batch...)
		return nil
	}))
	v := view.New()
	for i, r := range records {
		foreign := journal.NewRecord(r.Sequence, r.Time, r.Subject, []byte("{}"))
		if r.Event.Group == "g" {
			v.Apply(&foreign)
		} else {
			v.Apply(&r)
		}
		if i == 3 {
			r = foreign
		}
		snapshot, content, err := snapshot.Pack(v, &r)
		require.NoError(t, err)
		require.NoError(t, a.PutSnapshot(t.Context(), snapshot, content))
	}
	output, _ := s.try("verify", "--file", s.path("archive"))
	require.Regexp(t, `(?s)views/4\..*another journal.*the snapshot views/`, output)

	s.more = withRetention
	s.run("restore", "--config", s.config(s.members[0]))
	s.start()
	require.Contains(t, s.run("get", "leaders"), "g/c")
	s.saveCheckpoint(s.publish(1))
	s.stop(syscall.SIGTERM, s.members...)
	require.NoError(t, os.RemoveAll(s.path("archive/views")))
	s.run("verify", "--file", s.path("archive")) // the new checkpoints have the true view
}
