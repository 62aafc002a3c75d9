//go:build faults

package outage_test

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/wait"
)

// Limits of the live heap for each record. journald keeps the id for two
// minutes, to detect duplicates, and the record's position in the store for
// good. A leak would exceed them: a record has a KiB, a push more than that.
const (
	outageBytesPerRecord   = 2 << 10 // bytes
	retainedBytesPerRecord = 600     // bytes

	maxExtraGoroutines = 200

	// After the last id has expired, it takes a collection to see that. An idle runtime has one in two minutes.
	releaseTimeout = 4*time.Minute + slack
)

// sample is one measurement of journald's memory.
type sample struct {
	live       int // bytes after the last garbage collection
	goroutines int
	records    int // applied by journald
}

// String formats the sample for logs.
func (s sample) String() string {
	return fmt.Sprintf("%.1f MiB live and %d goroutines after %d records",
		float64(s.live)/(1<<20), s.goroutines, s.records)
}

// measure takes a sample. Go collects garbage when the heap has doubled since
// the last collection.
func (h *harness) measure() sample {
	h.t.Helper()
	metrics := h.get("/metrics")
	value := func(name string) int {
		found := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindSubmatch(metrics)
		require.NotNil(h.t, found, name)
		n, err := strconv.ParseFloat(string(found[1]), 64)
		require.NoError(h.t, err)
		return int(n)
	}
	return sample{
		value("go_memstats_next_gc_bytes") / 2, value("go_goroutines"),
		value("journald_applied_sequence"),
	}
}

// exceeds reports whether memory has grown since an earlier sample by more than
// the limit for the new records.
func (s sample) exceeds(before sample, bytesPerRecord int) bool {
	return s.live-before.live > bytesPerRecord*(s.records-before.records) ||
		s.goroutines-before.goroutines > maxExtraGoroutines
}

// checkMemory checks that memory did not grow during the outage beyond the
// limit for each record, and that journald frees most of it afterwards.
func (h *harness) checkMemory(t *testing.T) {
	t.Logf("%s; at the end of the outage %s", h.before, h.late)
	require.False(t, h.late.exceeds(h.before, outageBytesPerRecord))
	var now sample
	defer func() { t.Logf("in the end %s", now) }()
	wait.For{AtMost: releaseTimeout, Every: poll}.Until(t, "the memory used during the outage is freed", func() bool {
		now = h.measure()
		return !now.exceeds(h.before, retainedBytesPerRecord)
	})
}
