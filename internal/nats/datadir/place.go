package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/disk"
	"github.com/leadership-journal/journald/internal/nats/identity"
)

const (
	lastRunFile   = "last-run.json"
	promotionFile = "promote"
)

// LastRun is what a directory knows of its last use.
type LastRun struct {
	Place   string `json:"place"`   // see [Place]; empty for a passive copy
	Archive string `json:"archive"` // the location at which the original shows that it is alive
}

// Place returns a text that changes when a directory is copied, gets another journal,
// or its machine boots. While it stays the same, the directory's lock proves that
// the process before this one has ended.
func Place(path string, id identity.Journal) string {
	// A part that this system lacks is empty at each start.
	host, _ := os.Hostname()
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	path, _ = filepath.Abs(path)
	device, inode := disk.FileID(path)
	return fmt.Sprintf("%s %s %s %d:%d %s", id, host, strings.TrimSpace(string(boot)), device, inode, path)
}

// ReadLastRun returns the zero value for a file that is missing or damaged, with which
// the directory counts as moved.
func ReadLastRun(path string) (run LastRun) {
	if text, err := os.ReadFile(filepath.Join(path, lastRunFile)); err != nil || json.Unmarshal(text, &run) != nil {
		return LastRun{}
	}
	return run
}

// WriteLastRun writes nothing if the file is right already.
func WriteLastRun(path string, run LastRun) error {
	text, err := json.Marshal(run)
	if err != nil || ReadLastRun(path) == run {
		return err
	}
	return disk.WriteFile(filepath.Join(path, lastRunFile), append(text, '\n'))
}

// RequestPromotion asks the directory's instance to promote its journal, now or at its next start.
func RequestPromotion(path string) error {
	return disk.WriteFile(filepath.Join(path, promotionFile), []byte("written by journald promote\n"))
}

// IsPromotionRequested is true from [RequestPromotion] to [EndPromotion].
func IsPromotionRequested(path string) bool {
	_, err := os.Lstat(filepath.Join(path, promotionFile))
	return err == nil
}

// EndPromotion removes the request.
func EndPromotion(path string) error {
	if err := os.Remove(filepath.Join(path, promotionFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return disk.SyncDir(path)
}
