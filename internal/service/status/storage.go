package status

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/storesize"
	"github.com/leadership-journal/journald/journal/natslog"
)

// NoteRebuild notes the instance that is replacing the stream for retention, or "".
func (s *Sampler) NoteRebuild(instance string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rebuilder = instance
	s.rebuild.set(instance == "")
}

// IsReachable reports whether an instance is known to run.
func (r *Report) IsReachable(instance string) bool {
	return slices.ContainsFunc(r.Members, func(m api.Member) bool { return m.Name == instance && m.Reachable })
}

// reportRebuild adds a rebuild that is stuck. The caller must hold s.mu.
func (s *Sampler) reportRebuild(r *Report) {
	if s.rebuilder != "" && (!r.IsReachable(s.rebuilder) || s.rebuild.hasFailedFor(s.opts.Grace)) {
		r.Checks = append(r.Checks, api.Concern{Name: api.FindingRebuild, Severity: api.Critical, Detail: fmt.Sprintf(
			"%s has not finished the rebuild of the stream for retention, which holds up appends; start it again, "+
				"or, if its process has ended for good, run `%s`",
			s.rebuilder, shell.Command("journald member remove", shell.Unquoted(s.rebuilder)))})
	}
}

// reportRoom adds a member whose disk may fill up before the journal does. The caller must hold s.mu.
func (s *Sampler) reportRoom(r *Report, ownStore int64) {
	stores, stream := map[string]int64{s.opts.Instance: ownStore}, s.streams[natslog.Name]
	for _, m := range r.Members {
		stores[m.Name] = max(stores[m.Name], s.peers[m.Name].Store)
	}
	for _, name := range slices.Sorted(maps.Keys(stores)) {
		if store := stores[name]; store > 0 && stream.maxBytes > storesize.MaxJournal(store) && stream.bytes > storesize.DefaultJournal(store) {
			r.Checks = append(r.Checks, api.Concern{Name: api.FindingRoom, Severity: api.Warning, Detail: fmt.Sprintf(
				"the journal has %d bytes and may grow to %d, but %s has room for %d; give it a larger disk, or a higher nats.maxStore",
				stream.bytes, stream.maxBytes, name, store)})
			return
		}
	}
}

// watchDataDir notices a deleted data directory, to whose open files NATS goes on writing.
// The next consumer creates the directory again, so the path alone proves nothing. The
// original stays open, or the new one could get its inode. Other errors are tried again.
func (s *Sampler) watchDataDir(ctx context.Context) {
	original, err := os.Open(s.opts.DataDir)
	for err != nil && !errors.Is(err, fs.ErrNotExist) && sleep.For(ctx, sampleInterval) {
		original, err = os.Open(s.opts.DataDir)
	}
	if err != nil {
		s.isDataGone.Store(errors.Is(err, fs.ErrNotExist))
		return
	}
	defer func() { _ = original.Close() }() // nothing was written

	for !s.isDataGone.Load() && sleep.For(ctx, sampleInterval) {
		held, heldErr := original.Stat()
		named, err := os.Stat(s.opts.DataDir)
		s.isDataGone.Store(errors.Is(err, fs.ErrNotExist) || err == nil && heldErr == nil && !os.SameFile(held, named))
	}
}
