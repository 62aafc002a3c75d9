package witness

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	tracePrefix = "/dev/shm/journald-trace-"
	tmpfsMagic  = 0x01021994

	stampEvery = 500 * time.Millisecond
	listEvery  = 10 // stamps
	staleAfter = 10 * time.Minute

	// lowestLockDescriptor is above those that programs and shells assign for their children.
	lowestLockDescriptor = 40
)

// traceState is the content of a trace: a file that a leader and its children keep locked.
type traceState struct {
	File   string    `json:"file"` // see identify
	Alive  time.Time `json:"alive"`
	Family family    `json:"family"`
	Mark   *mark     `json:"mark"`
	Stop   *Proof    `json:"stop"` // the owner's own report that all its work has ended
}

func tracePath(id string) string { return tracePrefix + digest(id) }

func leaveTrace(id, marker string) (erase func(), err error) {
	file, err := os.OpenFile(tracePath(id), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return func() {}, err
	}
	t := &trace{file: file, lock: -1}
	if err := t.begin(marker); err != nil {
		t.erase()
		return func() {}, fmt.Errorf("prepare %s: %w", file.Name(), err)
	}
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		defer t.erase()
		t.keep(stop)
	}()
	return sync.OnceFunc(func() {
		close(stop)
		<-done
	}), nil
}

// leaveStop returns nil if it fails, and then the lease decides.
func leaveStop(id string, report *Proof) (erase, unlock func()) {
	file, err := os.OpenFile(tracePath(id), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, nil
	}
	t := &trace{file: file, lock: -1, state: traceState{Alive: report.At, Stop: report}}
	t.state.File, err = identify(file)
	if err != nil || syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil || json.NewEncoder(file).Encode(t.state) != nil {
		t.erase()
		return nil, nil
	}
	return t.erase, func() { _ = file.Close() } // a tmpfs has nothing to flush
}

type trace struct {
	file  *os.File
	lock  int // a descriptor that children may inherit, and can't write to
	state traceState
}

func (t *trace) begin(marker string) (err error) {
	var duplicate uintptr = syscall.F_DUPFD
	if marker != "" {
		duplicate, t.state.Mark = syscall.F_DUPFD_CLOEXEC, newMark(marker)
	}
	if t.state.File, err = identify(t.file); err != nil {
		return err
	}
	reader, err := os.Open(t.file.Name())
	if err != nil {
		return err
	}
	defer func() { _ = reader.Close() }() // nothing was written
	lock, _, errno := syscall.Syscall(syscall.SYS_FCNTL, reader.Fd(), duplicate, lowestLockDescriptor)
	if errno != 0 {
		return os.NewSyscallError("fcntl", errno)
	}
	t.lock = int(lock)
	if err := syscall.Flock(t.lock, syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return os.NewSyscallError("flock", err)
	}
	return t.stamp(0)
}

// keep also returns after a failed write, since an outdated trace must not stay.
func (t *trace) keep(stop <-chan struct{}) {
	if strings.HasSuffix(t.file.Name(), "0") { // one in sixteen is enough
		removeStaleTraces()
	}
	ticker := time.NewTicker(stampEvery)
	defer ticker.Stop()
	for n := 1; ; n++ {
		select {
		case <-stop:
			return
		case <-ticker.C:
		}
		if t.stamp(n) != nil {
			return
		}
	}
}

// stamp lists the descendants most often at the start of the work, which is when most of them appear.
func (t *trace) stamp(n int) error {
	if n < listEvery/2 || n%listEvery == 0 || len(t.state.Family.Members) == 0 {
		t.state.Family.update()
	}
	t.state.Alive = time.Now()
	text, err := json.Marshal(t.state)
	if err == nil {
		_, err = t.file.WriteAt(text, 0) // a reader ignores the rest of a longer state
	}
	return err
}

// erase unlocks only an empty file, or a witness that has opened it would take this process for dead.
func (t *trace) erase() {
	if t.file.Truncate(0) == nil && t.lock >= 0 {
		_ = syscall.Close(t.lock) // nothing was written
	}
	_, _ = t.file.Close(), os.Remove(t.file.Name()) // what stays proves nothing
}

// identify names a file so that no copy has the same name. It fails for one that another kernel or user could have locked.
// A machine that is cloned from a leader's memory believes that it holds the lease too, which no lock can prevent.
func identify(file *os.File) (string, error) {
	var stat syscall.Stat_t
	var system syscall.Statfs_t
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err := errors.Join(err, syscall.Fstat(int(file.Fd()), &stat), syscall.Fstatfs(int(file.Fd()), &system)); err != nil {
		return "", err
	}
	if system.Type != tmpfsMagic || int(stat.Uid) != os.Geteuid() || stat.Mode&syscall.S_IFMT != syscall.S_IFREG {
		return "", errors.New("it is not this user's file on a tmpfs")
	}
	return fmt.Sprintf("%s %d %d %s", strings.TrimSpace(string(boot)), stat.Dev, stat.Ino, file.Name()), nil
}

// CheckTrace returns a proof if the owner of a trace has ended with all its descendants, and then erases the trace.
func CheckTrace(id string) (proof *Proof, exists bool) {
	state, exists := readUnlocked(id)
	if state != nil && state.Stop != nil {
		EraseTrace(id)
		return state.Stop, true
	}
	if state == nil || !state.Family.isGone() || !state.Mark.isGone() {
		return nil, exists
	}
	EraseTrace(id)
	return newProof("its process has ended", "the kernel at its restart", state.Alive), true
}

// Survivors returns the processes that may be descendants of the dead owner of a marked trace.
func Survivors(id string) []int {
	state, _ := readUnlocked(id)
	if state == nil || state.Mark == nil || state.Mark.Namespaces != namespaces() {
		return nil
	}
	pids := append(state.Mark.find(), slices.DeleteFunc(state.Family.Members, hasEnded)...)
	slices.Sort(pids)
	return slices.Compact(pids)
}

// readUnlocked returns nil unless the trace is genuine, and nobody has its lock.
func readUnlocked(id string) (_ *traceState, exists bool) {
	file, err := os.OpenFile(tracePath(id), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, false
	}
	defer func() { _ = file.Close() }() // it was only read
	identity, err := identify(file)
	if err != nil {
		return nil, false
	}
	var state traceState
	if syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil || json.NewDecoder(file).Decode(&state) != nil ||
		state.File != identity {
		return nil, true
	}
	return &state, true
}

// EraseTrace removes the trace of another process. That is always safe.
func EraseTrace(id string) { _ = os.Remove(tracePath(id)) } // one that stays is removed when it is stale

// removeStaleTraces cleans up after the crashes that nobody has witnessed.
func removeStaleTraces() {
	paths, _ := filepath.Glob(tracePrefix + "*") // the pattern is valid
	for _, path := range paths {
		if info, err := os.Lstat(path); err == nil && time.Since(info.ModTime()) > staleAfter {
			_ = os.Remove(path) // it may be another user's
		}
	}
}
