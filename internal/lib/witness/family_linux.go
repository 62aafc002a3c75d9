package witness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// family lists the descendants of a leader, since they may not have the lock of its trace.
// It can only prevent a proof, so a reused process id does no harm.
type family struct {
	Namespace string `json:"namespace"` // of the ids
	Members   []int  `json:"members"`
	IsPartial bool   `json:"partial"`
}

// update keeps the members that have been orphaned.
func (f *family) update() {
	f.Members, f.IsPartial = slices.DeleteFunc(f.Members, hasEnded), false
	if os.Getpid() == 1 || (len(f.Members) == 0 && !hasChildren()) { // the kernel kills a namespace with its first process
		return
	}
	f.Namespace = pidNamespace()
	f.IsPartial = f.Namespace == "" || !f.addChildrenOf(os.Getpid())
	for next := 0; next < len(f.Members) && !f.IsPartial; next++ {
		f.addChildrenOf(f.Members[next]) // a hidden member is still waited for
	}
}

func (f *family) addChildrenOf(parent int) (isVisible bool) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", parent)) // the pattern is valid
	for _, thread := range threads {
		text, err := os.ReadFile(thread + "/children")
		isVisible = isVisible || err == nil
		for _, word := range strings.Fields(string(text)) {
			if pid, err := strconv.Atoi(word); err == nil && !slices.Contains(f.Members, pid) {
				f.Members = append(f.Members, pid)
			}
		}
	}
	return isVisible
}

func (f *family) isGone() bool {
	if f.IsPartial || (len(f.Members) > 0 && f.Namespace != pidNamespace()) {
		return false
	}
	return !slices.ContainsFunc(f.Members, func(pid int) bool { return !hasEnded(pid) })
}

// hasChildren neither waits for a child nor collects one.
func hasChildren() bool {
	const anyChild, options = 0, syscall.WEXITED | syscall.WNOHANG | syscall.WNOWAIT | syscall.WALL
	_, _, errno := syscall.Syscall6(syscall.SYS_WAITID, anyChild, 0, 0, options, 0, 0)
	return errno != syscall.ECHILD
}

// hasEnded does not go by absence from /proc, which may hide processes.
func hasEnded(pid int) bool {
	if errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
		return true
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return err == nil && strings.Contains(string(status), "\nState:\tZ") && strings.Contains(string(status), "\nThreads:\t1\n")
}

// pidNamespace returns "" if /proc shows another namespace than that of this process.
func pidNamespace() string {
	self, selfErr := os.Readlink("/proc/self")
	namespace, err := os.Readlink("/proc/self/ns/pid")
	if selfErr != nil || err != nil || self != strconv.Itoa(os.Getpid()) {
		return ""
	}
	return namespace
}
