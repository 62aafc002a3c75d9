//go:build faults

package backup_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

// cutTwoTails returns the file of the records 1 to about 1,024, which are only there.
func (s *site) cutTwoTails() string {
	s.more = withRetention + "defaults: {policy: {lease: {duration: 10s}}}\n"
	s.start()
	s.awaitCut(1)
	s.run("publish", "grant", "old/c", "candidate=veteran", "session=1")
	s.run("publish", "confirm", "old/c", "candidate=veteran", "address=a", "session=1")
	for range 6 {
		s.awaitArchived(s.publish(100))
	}
	s.cut()
	tails, err := filepath.Glob(s.path("archive/tails/*"))
	require.NoError(s.t, err)
	return tails[0]
}

// acceptLoss follows the advice of the status.
func (s *site) acceptLoss() {
	command := strings.Fields(strings.Split(s.awaitFault("accept-loss").Fault, "`")[1])
	s.run(append(command[1:], "--config", s.config(s.members[0]))...)
}

// restoreThePresent loses all members, and continues with one.
func (s *site) restoreThePresent() {
	s.awaitArchived(s.publish(1))
	s.lose()
	require.Contains(s.t, s.run("verify", "--file", s.path("archive")), "is not known")
	s.members = s.members[:1]
	s.run("restore", "--config", s.config(s.members[0]))
	s.start()
	require.Contains(s.t, s.run("get", "leaders", "-o", "json"), "veteran")
	s.saveCheckpoint(s.publish(1))
	s.cut()
}

func TestBackupGoesOnPastAMissingObject(t *testing.T) {
	s := newSite(t, 3)
	require.NoError(t, os.Remove(s.cutTwoTails()))
	s.restart()
	last := s.publish(1)
	s.awaitArchive("uploads go on", func(a *api.Archive) bool { return a.Sequence != nil && *a.Sequence >= last })
	note, key := s.saveCheckpoint(last)
	s.fails("missing", "verify", "--file", s.path("archive"))
	s.write("later", "")
	s.until("the cut waits", func() bool {
		return slices.ContainsFunc(s.members, func(m *member) bool { return strings.Contains(s.log(m), "or their loss is accepted") })
	})

	s.acceptLoss()
	s.cut()
	s.fails("missing", "verify", "--file", s.path("archive"), "--checkpoint", note, "--key", key)
	s.restoreThePresent()
}

func TestBackupGoesOnPastADamagedObject(t *testing.T) {
	s := newSite(t, 1)
	require.NoError(t, os.Truncate(s.cutTwoTails(), 2000))
	s.restart()
	s.cut()
	s.fails("can't be read", "history", "old/c")
	s.acceptLoss()
	s.awaitOutput("veteran", "history", "old/c")
	require.NotContains(t, s.run("history", "old/c"), "never")
	output, code := s.try("replay", "--gaps")
	require.Equal(t, 6, code, "1 would mean a gap: %s", output)
	require.Contains(t, s.run("history", "g/c"), "older terms are not known")
	require.Contains(t, s.run("why", "old/c"), "veteran")
	require.Contains(t, s.run("get", "events", "--from", "seq:1300", "--to", "seq:1301", "-o", "json"), "are lost")
	s.fails("not known", "get", "leaders", "--at", "seq:500")
	require.Contains(t, s.run("export", "-f", s.path("rest.jsonl")), "the older ones are lost")
	require.Contains(t, s.run("verify", "--file", s.path("rest.jsonl")), "is not known")
	require.Contains(t, s.run("verify"), "is not known")
	s.fails("not known", "replay", "--file", s.path("rest.jsonl"))
	s.fails("lacks the time before", "report")
	s.restoreThePresent()
}

func TestEmptyArchiveIsUsedOnlyOnRequest(t *testing.T) {
	s := newSite(t, 1)
	s.cutTwoTails()
	for i := range 2 { // the second time it is that of a restored journal
		s.stop(syscall.SIGTERM, s.members...)
		require.NoError(t, os.RemoveAll(s.path("archive")))
		s.start()
		s.saveCheckpoint(s.publish(1))
		s.awaitFault("mounted")
		s.fails("mounted", "accept-loss", "1024", "--config", s.config(s.members[0]))
		require.NoDirExists(t, s.path("archive"), i)

		s.acceptLoss()
		s.cut()
		s.restoreThePresent()
	}
}
