//go:build unix

package job

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// post is a file that the process of a [WorkGuard] keeps locked for as long as it may call its hook. A process
// that waits for the lock knocks, by making the file longer. The zero value stands for no file.
type post struct{ *os.File }

// postDirs begins with the one that neither a full nor a hung disk affects.
func postDirs() []string { return []string{"/dev/shm", os.TempDir()} }

func postPattern(owner string) string {
	return fmt.Sprintf("journald-guard-%.16x-*", sha256.Sum256([]byte(owner)))
}

func newPost(owner string) (p post, err error) {
	for _, dir := range postDirs() {
		if p.File, err = os.CreateTemp(dir, postPattern(owner)); err == nil {
			return p, p.lock()
		}
	}
	return post{}, err
}

// inheritedPost takes the number of a descriptor, and its path.
func inheritedPost(args []string) post {
	if len(args) == 2 {
		if descriptor, err := strconv.ParseUint(args[0], 10, 31); err == nil {
			return post{inherited(uintptr(descriptor), args[1])}
		}
	}
	return post{}
}

func (p post) lock() error { return syscall.Flock(int(p.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }

func (p post) close() { _ = p.Close() } // it has no content

func (p post) remove() {
	if p.File != nil {
		_ = os.Remove(p.Name()) // whoever sees the guard end removes it
	}
}

// takeKnock reports whether somebody has knocked since the last call.
func (p post) takeKnock() bool {
	info, err := p.Stat()
	return err == nil && info.Size() > 0 && p.Truncate(0) == nil
}

// AwaitGuards returns when this machine has no guard of an owner, whose hook would stop the work of a new term.
// A guard whose hook fails gives up then, so the caller must stop the work itself. onWait is called before any wait.
func AwaitGuards(ctx context.Context, owner string, onWait func()) error {
	onWait = sync.OnceFunc(onWait)
	for _, dir := range postDirs() {
		paths, _ := filepath.Glob(filepath.Join(dir, postPattern(owner))) // as in an empty directory
		for _, path := range paths {
			awaitPost(ctx, path, onWait)
		}
	}
	return context.Cause(ctx)
}

func awaitPost(ctx context.Context, path string, onWait func()) {
	file, err := os.OpenFile(path, os.O_RDWR|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return // its guard has ended
	}
	p := post{file}
	defer p.close()
	var stat syscall.Stat_t
	if syscall.Fstat(int(p.Fd()), &stat) != nil || int(stat.Uid) != os.Geteuid() {
		return // another user must not hold this one up
	}
	for errors.Is(p.lock(), syscall.EWOULDBLOCK) {
		onWait()
		_ = p.Truncate(1) // without the knock the guard ends when its hook succeeds
		if !sleep.For(ctx, 50*time.Millisecond) {
			return
		}
	}
	p.remove()
}
