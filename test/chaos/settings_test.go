//go:build chaos

package chaos_test

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// selections has the scenarios that run without -run, by the value of CHAOS.
var selections = map[string]string{
	"":     "Judge|Loss/identities|CutLink/open|FullDisks|SharedOutage|Majority/two-down|RollingRestart/identities|Upgrade/three|Truth/(install|cluster)|Witnesses",
	"wide": "Judge|Loss|CutLink|LaggingBridge|Mix|FullDisks|SharedOutage|Growth|Fault/isolate-journal|Replacement/new|Majority|RollingRestart/identities|Upgrade|Import|Careless/identities|Slip|Single/open|Truth|Fleet/identities|Witnesses",
	"full": "Judge|Loss|CutLink|LaggingBridge|Mix|FullDisks|SharedOutage|Rollback|Growth|Fault|Replacement|Majority|Restart|SingleOutage|Upgrade|Import|Restore|Careless|Slip|Slowness|Truth|Fleet|Witnesses",
	"etcd": "Etcd",
}

// defaults has the values of unset variables. CHAOS_RUN selects scenarios as -run does, CHAOS_PARALLEL
// limits how many run at once, and CHAOS_DIR is the parent of their directories, by default /dev/shm if that has room.
var defaults = map[string]struct{ short, full string }{
	"CHAOS_LOSSES":   {"6", "50"},    // faults in Loss, CutLink and LaggingBridge
	"CHAOS_RESTARTS": {"3", "20"},    // rolling restarts
	"CHAOS_ROUNDS":   {"1", "6"},     // of the scenarios with an outage
	"CHAOS_KILLS":    {"24", "500"},  // in Witnesses
	"CHAOS_MIX":      {"60", "3600"}, // seconds
	"CHAOS_TRUTH":    {"0", "3600"},  // seconds
	"CHAOS_CARELESS": {"0", "3600"},  // seconds
	"CHAOS_SEED":     {short: "1"},
	"CHAOS_PROGRAM":  {short: "bin/journald"},
	"CHAOS_WORKER":   {short: "bin/worker"},
	"CHAOS_LOCKER":   {short: "bin/locker"},
}

func TestMain(m *testing.M) {
	selection, ok := selections[os.Getenv("CHAOS")]
	if !ok {
		log.Fatal("CHAOS is wide, full, etcd or empty")
	}
	// The command line is parsed afterwards, and so takes precedence.
	for name, value := range map[string]string{
		"test.run":      cmp.Or(os.Getenv("CHAOS_RUN"), selection),
		"test.parallel": cmp.Or(os.Getenv("CHAOS_PARALLEL"), "5"),
	} {
		if err := flag.Set(name, value); err != nil {
			log.Fatalf("-%s %s: %v", name, value, err)
		}
	}
	m.Run()
}

func setting[T string | int](t *testing.T, name string) (value T) {
	fallback := defaults[name].short
	if size := os.Getenv("CHAOS"); size == "full" || size == "etcd" {
		fallback = cmp.Or(defaults[name].full, fallback)
	}
	_, err := fmt.Sscan(cmp.Or(os.Getenv(name), fallback), &value)
	require.NoError(t, err, "%s has no valid value: run `make chaos`", name)
	return value
}

// repository is found at the start, since scenarios change the working directory.
var repository, errNoRepository = filepath.Abs("../..")

// programIn returns the program that a variable names. A relative path begins at the root of the repository.
func programIn(t *testing.T, name string) string {
	path := setting[string](t, name)
	require.NoError(t, errNoRepository)
	if !filepath.IsAbs(path) {
		path = filepath.Join(repository, path)
	}
	require.FileExists(t, path, "`make chaos` builds it")
	return path
}

// parentDirectory prefers memory, because on one disk each cluster would wait for the syncs of the others.
func parentDirectory() string {
	var memory syscall.Statfs_t
	if os.Getenv("CHAOS_DIR") == "" && syscall.Statfs("/dev/shm", &memory) == nil && memory.Bavail*uint64(memory.Bsize) > 2e9 {
		return "/dev/shm"
	}
	return os.Getenv("CHAOS_DIR")
}
