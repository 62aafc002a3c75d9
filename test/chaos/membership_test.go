//go:build chaos

package chaos_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

// TestGrowth makes three of one, and five of three, in place.
func TestGrowth(t *testing.T) {
	withAndWithoutIdentities(t, setup{size: 1, growsTo: 5}, func(j *journald) {
		first := j.members[0]
		j.change("one becomes three", func() {
			j.stop(syscall.SIGTERM, first)
			j.members = j.hosts[:3]
			j.startAndCrash(j.members...)
		})
		j.survives(first)

		j.change("three become five", func() {
			old := j.shuffled(j.members)
			j.members = j.hosts[:5]
			for _, h := range old {
				j.stop(syscall.SIGTERM, h)
				j.startAndCrash(h)
				j.awaitReady(h)
			}
			j.start(j.members...)
			j.startAndCrash(j.members...)
		})
		j.survives(j.shuffled(j.hosts[:3])[:2]...)
	})
}

// TestReplacement replaces a dead member by an empty one.
func TestReplacement(t *testing.T) {
	t.Parallel()
	t.Run("same-name", func(t *testing.T) {
		withJournald(t, setup{size: 3}, func(j *journald) {
			dead := j.pick(journal)
			j.change("the member returns empty", func() {
				j.stop(syscall.SIGKILL, dead)
				j.wipe(dead)
				j.startAndCrash(dead)
			})
			j.survives(j.peers(dead)[0])
		})
	})

	t.Run("new-name", func(t *testing.T) {
		withJournald(t, setup{size: 3, growsTo: 4, identities: true}, func(j *journald) {
			dead, fresh := j.pick(journal), j.hosts[3]
			others := j.peers(dead)
			remove := func() (int, string) { return j.ask(others[0], "admin", "member", "remove", dead.name) }
			code, output := remove()
			require.Equal(t, 5, code, "the removal of a running member: %s", output)

			j.change("another member takes its place", func() {
				j.stop(syscall.SIGKILL, dead)
				j.members = []*host{others[0], others[1], fresh}
				j.restart(others...) // their routes must list the new host
				j.startAndCrash(fresh)
				j.await("the dead member is removed", func() bool {
					code, _ := remove()
					return code == 0
				})
				j.startAndCrash(fresh)
			})
			j.survives(others[1])
		})
	})

	// NATS also passes over a member that is restarting, but only for some milliseconds.
	t.Run("new-and-too-small", func(t *testing.T) {
		withJournald(t, setup{size: 3, growsTo: 4}, func(j *journald) {
			dead, fresh := j.pick(journal), j.hosts[3]
			others := j.peers(dead)
			j.change("the new member can take no copy during the removal", func() {
				j.stop(syscall.SIGKILL, dead)
				j.members = []*host{others[0], others[1], fresh}
				tooSmall := j.writeFile("slip.yaml", strings.Replace(j.config(fresh, j.members), "maxStore: 1GiB", "maxStore: 64MiB", 1))
				fresh.process = j.spawn(fresh, fresh.name, true, j.program, "serve", "--config", tooSmall)
				j.await("the new member has joined", func() bool {
					_, status := j.get(others[0], "/v1/status")
					return bytes.Contains(status, []byte(`"name":"`+fresh.name+`"`))
				})
				j.pause(2 * time.Second) // for its first report to NATS's leader
				j.await("the dead member is removed", func() bool {
					code, _ := j.ask(others[0], "admin", "member", "remove", dead.name)
					return code == 0
				})
				j.stop(syscall.SIGKILL, fresh)
			})
		})
	})
}

// TestImport moves a journal to three empty members, by an import on one.
func TestImport(t *testing.T) {
	withJournald(t, setup{size: 1, growsTo: 3, identities: true}, func(j *journald) {
		importer := j.members[0]
		j.change("import on one member", func() {
			j.stop(syscall.SIGTERM, importer)
			j.succeeds(j.execute("export", "--data", j.data(importer), "-f", j.path("backup.jsonl")))
			keyFile := filepath.Join(j.data(importer), "seal.key")
			key, err := os.ReadFile(keyFile)
			require.NoError(j.t, err)
			j.wipe(importer)
			require.NoError(j.t, os.MkdirAll(j.data(importer), 0o700))
			require.NoError(j.t, os.WriteFile(keyFile, key, 0o600)) // the journal moves, and loses nothing
			j.members = j.hosts[:3]
			config := j.writeFile("import.yaml", j.config(importer, j.members))
			startImport := func() {
				importer.process = j.spawn(importer, "import", true, j.program, "import", j.path("backup.jsonl"), "--config", config)
			}

			j.start(j.peers(importer)...)
			startImport()
			j.pause(j.upTo(crashWithin))
			j.stop(syscall.SIGKILL, importer)
			if importer.process.cmd.ProcessState.ExitCode() != 0 {
				startImport()
				require.Zero(t, j.awaitExit(importer), "the import has failed")
			}
			j.startAndCrash(j.members...)
		})
		j.survives(importer)
	})
}

// crashWithin is about the time that a member needs for a step of a change.
const crashWithin = 3 * time.Second

// startAndCrash starts the hosts in random order. Then it kills one of them at
// a random time and starts it again, as often as there are hosts.
func (c *cluster) startAndCrash(hosts ...*host) {
	for _, h := range c.shuffled(hosts) {
		c.start(h)
		c.pause(c.upTo(crashWithin / 10))
	}
	for range hosts {
		c.pause(c.upTo(crashWithin))
		victim := c.shuffled(hosts)[0]
		c.stop(syscall.SIGKILL, victim)
		c.start(victim)
	}
}

// survives requires that the other members serve without the lost ones.
func (c *cluster) survives(lost ...*host) {
	c.episode(fmt.Sprint("the loss of ", len(lost), " of ", len(c.members)), func() {
		c.stop(syscall.SIGKILL, lost...)
		c.regainMajority()
	})
}

// change is an episode after which the journal must have the same records, and
// still match a checkpoint from before.
func (j *journald) change(name string, steps func()) {
	checkpoint := j.checkpoint()
	note := j.writeFile("checkpoint.note", checkpoint.SignedNote)
	before := j.export()

	j.episode(name, steps)

	j.checkExtends("after the change the journal", j.export(), before)

	// The member that exports the file signs it with its own key.
	file := j.path("export.jsonl")
	text, err := os.ReadFile(file)
	require.NoError(j.t, err)
	text = bytes.TrimSpace(text)
	var end struct{ Key string }
	require.NoError(j.t, json.Unmarshal(text[bytes.LastIndexByte(text, '\n'):], &end))
	args := []string{"verify", "--file", file, "--checkpoint", note, "--key", checkpoint.Key}
	if end.Key != checkpoint.Key {
		args = append(args, "--key", end.Key)
	}
	if code, output := j.execute(args...); code != 0 {
		j.failf("the journal does not match its checkpoint: %s", output)
	}
}

// checkpoint returns the newest checkpoint. To get a first one it appends 10,000
// records. A copy then also takes long enough to be interrupted.
func (j *journald) checkpoint() (checkpoint api.Checkpoint) {
	batch := 0
	j.await("there is a checkpoint", func() bool {
		events := make([]string, 100) // few enough for the timeout of j.web on a busy machine
		for i := range events {
			events[i] = fmt.Sprintf(`{"id":"ballast-%d-%d","source":"candidate/ballast","kind":"leave","group":"external",`+
				`"candidate":"ballast","incarnation":"i"}`, batch, i)
		}
		status, body := send(j.web, j.urls(false, j.members[0])+"/v1/checkpoint", j.tokens["auditor"], "")
		if status == http.StatusOK && json.Unmarshal(body, &checkpoint) == nil && checkpoint.Size >= 10_000 {
			return true
		}
		if batch < 100 && j.publish(j.members[0], events...) {
			batch++
		}
		return false
	})
	return checkpoint
}
