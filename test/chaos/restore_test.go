//go:build chaos

package chaos_test

import (
	"encoding/json"
	"os"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	records "github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/verify"
)

// TestRestore switches retention on under load, deletes all data directories, and
// restores the journal. As in every scenario, no two leaders may work at once, and
// no epoch or fence may fall.
func TestRestore(t *testing.T) {
	withAndWithoutIdentities(t, setup{size: 3, targets: true, archive: true, callers: true}, func(j *journald) {
		j.beginRetention()
		j.loseAndRestore()
		j.survives(j.members[0])
	})
}

func (j *journald) beginRetention() {
	j.retention = true
	for _, h := range j.members {
		j.harmless("retention on "+h.name, func() { j.stop(syscall.SIGTERM, h) })
	}
	j.harmless("the rebuild", func() {
		j.await("the stream is rebuilt", func() bool {
			var status api.Status
			_, body := j.get(j.members[0], "/v1/status")
			return json.Unmarshal(body, &status) == nil && status.Archive != nil && status.Archive.Cut > 0
		})
	})
}

// loseAndRestore keeps the lost disks under the name NAME.lost. Any worker may lead afterwards:
// a former leader may have died in the lost time, so the first election does not wait for it.
func (j *journald) loseAndRestore() {
	j.pause(j.upTo(2 * time.Second))
	j.measure("the loss of all data", func() {
		lostAt, restorer := time.Now(), j.members[0]
		j.stop(syscall.SIGKILL, j.members...)
		for _, h := range j.members {
			require.NoError(j.t, os.Rename(j.data(h), j.path(h.name+".lost")))
		}
		var backup verify.Summary
		output := j.succeeds(j.execute("verify", "--file", j.path("archive"), "-o", "jsonl"))
		require.NoError(j.t, json.Unmarshal([]byte(regexp.MustCompile(`\{"records".*?\}`).FindString(output)), &backup), output)
		j.log.Printf("the archive lacks the last %s", lostAt.Sub(backup.Until))
		if lostAt.Sub(backup.Until) > time.Minute {
			j.failf("the archive ends at %s, and the journal was lost at %s", backup.Until, lostAt)
		}

		j.start(j.peers(restorer)...)
		config := j.writeFile("restore.yaml", j.config(restorer, j.members))
		restorer.process = j.spawn(restorer, "restore", true, j.program, "restore", "--config", config)
		require.Zero(j.t, j.awaitExit(restorer), "the restore has failed")
		for id, sequence := range j.acknowledged.Range {
			if n := sequence.(uint64); backup.Last < n && n < records.MinRestored {
				j.acknowledged.Delete(id)
			}
		}
	})
}
