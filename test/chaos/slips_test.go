//go:build chaos

package chaos_test

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSlip starts data directories in ways that contradict them.
func TestSlip(t *testing.T) {
	t.Parallel()
	t.Run("member", func(t *testing.T) {
		withJournald(t, setup{size: 3}, func(j *journald) {
			j.change("a member is started wrongly", func() {
				h := j.pick(journal)
				j.stop(syscall.SIGKILL, h)
				config := j.config(h, j.members)
				j.refuses(h, "without its cluster", j.config(h, nil))
				j.refuses(h, "in another cluster", strings.Replace(config, "name: journal", "name: other", 1))
				j.refuses(h, "under another name", strings.Replace(config, "instance: ", "instance: other-", 1))

				// Without its files it fetches the journal from the others.
				require.NoError(j.t, os.RemoveAll(filepath.Join(j.data(h), "jetstream")))
			})
		})
	})

	t.Run("single", func(t *testing.T) {
		withJournald(t, setup{size: 1, growsTo: 3}, func(j *journald) {
			h, three := j.members[0], j.hosts[:3]
			j.change("a single instance is given a cluster carelessly", func() {
				before := j.export()
				j.stop(syscall.SIGKILL, h)
				j.refusesWithoutJournal(h)
				servesOrRefuses := func(slip, config string) {
					if j.attempt(h, slip, config) {
						j.checkExtends(slip+" the journal", j.export(), before)
						j.stop(syscall.SIGKILL, h)
					}
				}

				// The growth is given up before the other members have started.
				h.process = j.spawn(h, h.name, false, j.program, "serve", "--config", j.writeFile("slip.yaml", j.config(h, three)))
				j.pause(j.upTo(crashWithin))
				j.stop(syscall.SIGKILL, h)
				servesOrRefuses("alone again", j.config(h, nil))

				j.members = three
				j.start(j.peers(h)...)
				servesOrRefuses("without replicas", strings.Replace(j.config(h, three), "  replicas: 3\n", "", 1))
			})
			j.survives(h)
		})
	})
}

// attempt starts h with a configuration. It returns true when h is ready, and
// false when it has exited with an error.
func (j *journald) attempt(h *host, slip, config string) (serves bool) {
	j.log.Printf("  start %s %s", h.name, slip)
	h.process = j.spawn(h, h.name, true, j.program, "serve", "--config", j.writeFile("slip.yaml", config))
	j.await(h.name+" is ready or has refused", func() bool { return !h.process.runs() || j.isReady(h) })
	if h.process.runs() {
		return true
	}
	require.Positive(j.t, j.awaitExit(h), "the exit code")
	return false
}

// refuses requires that the start fails, and changes no file.
func (j *journald) refuses(h *host, slip, config string) {
	before := j.fingerprint(h)
	require.False(j.t, j.attempt(h, slip, config), "%s serves %s", h.name, slip)
	require.Equal(j.t, before, j.fingerprint(h), "the refused start has changed files")
}

func (j *journald) refusesWithoutJournal(h *host) {
	store, aside := filepath.Join(j.data(h), "jetstream"), j.path("aside")
	require.NoError(j.t, os.Rename(store, aside))
	j.refuses(h, "without its journal", j.config(h, j.members))
	require.NoError(j.t, os.Rename(aside, store))
}

// fingerprint returns the hash of each file in the data directory.
func (j *journald) fingerprint(h *host) map[string]string {
	hashes := map[string]string{}
	require.NoError(j.t, filepath.WalkDir(j.data(h), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		hashes[path] = fmt.Sprintf("%x", sha256.Sum256(content))
		return err
	}))
	return hashes
}
