package witness

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// mark finds the descendants of a leader by a variable in their environment. If it is nil, there are none to find.
type mark struct {
	Variable   string `json:"variable"`
	Namespaces string `json:"namespaces"`
	Cgroup     string `json:"cgroup"`
	Since      uint64 `json:"since"` // the leader's start
}

// searchGap lies between two searches, since one can miss a process that forks and exits meanwhile.
const searchGap = 5 * time.Millisecond

func newMark(variable string) *mark {
	if os.Getpid() == 1 {
		return nil // see family.update
	}
	since, _ := startOf("/proc/self") // 0 leaves out no process
	return &mark{Variable: variable, Namespaces: namespaces(), Cgroup: cgroupOf("/proc/self"), Since: since}
}

// namespaces names those that process ids and start times depend on.
func namespaces() string {
	clock, _ := os.Readlink("/proc/self/ns/time") // older kernels have none
	return pidNamespace() + clock
}

func (m *mark) isGone() bool {
	if m == nil {
		return true
	}
	if _, seesOthers := startOf("/proc/1"); !seesOthers || pidNamespace() == "" || m.Namespaces != namespaces() || m.isFound() {
		return false
	}
	time.Sleep(searchGap)
	return !m.isFound()
}

func (m *mark) isFound() bool {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	return len(dirs) == 0 || slices.ContainsFunc(dirs, m.mayBeOn)
}

func (m *mark) find() (pids []int) {
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		if pid, err := strconv.Atoi(filepath.Base(dir)); err == nil && m.mayBeOn(dir) {
			pids = append(pids, pid)
		}
	}
	return pids
}

func (m *mark) mayBeOn(dir string) bool {
	if started, isProgram := startOf(dir); !isProgram || started < m.Since {
		return false
	}
	if environment, err := os.ReadFile(dir + "/environ"); err == nil && len(environment) > 0 {
		return bytes.Contains(environment, []byte(m.Variable))
	}
	pid, err := strconv.Atoi(filepath.Base(dir))
	return err == nil && pid != os.Getpid() && cgroupOf(dir) == m.Cgroup && !hasEnded(pid)
}

func cgroupOf(dir string) string {
	text, _ := os.ReadFile(dir + "/cgroup") // without cgroups all processes are in one
	return string(text)
}

// startOf returns false for a thread of the kernel, and for a process that is gone or hidden. See proc_pid_stat(5).
func startOf(dir string) (ticks uint64, isProgram bool) {
	const flagsField, startField, kernelThread = 6, 19, 0x200000
	text, err := os.ReadFile(dir + "/stat")
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if err != nil || len(fields) <= startField {
		return 0, false
	}
	flags, flagsErr := strconv.ParseUint(fields[flagsField], 10, 64)
	ticks, err = strconv.ParseUint(fields[startField], 10, 64)
	return ticks, err == nil && flagsErr == nil && flags&kernelThread == 0
}
