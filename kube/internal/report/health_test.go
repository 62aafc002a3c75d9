package report

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhichRunsAreReported(t *testing.T) {
	h := &health{checks: map[string]*checkState{}, changed: func() {}, threshold: 2}
	report := func(results ...error) (numbers []uint64) {
		for _, err := range results {
			h.record("disk", time.Now(), err)
			for _, run := range h.unreported() {
				numbers = append(numbers, run.number)
			}
			h.markReported(h.unreported())
		}
		return numbers
	}
	full := errors.New("full")
	require.Equal(t, []uint64{1, 2, 4, 5, 6, 7, 8}, report(nil, nil, nil, full, full, full, nil, nil, nil))

	h.record("disk", time.Now(), full)
	require.Len(t, h.unreported(), 1) // its answer is lost
	require.Equal(t, []uint64{11, 12}, report(nil, nil, nil))
	h.reportAgain()
	require.Equal(t, []uint64{14}, report(nil))
}

func TestReadinessCountsAfterItHasPassedInTheRole(t *testing.T) {
	h, notReady := newHealth(func() {}), NotReady{errors.New("starting")}
	h.configure(time.Minute, 1)
	isFailing := func(after time.Duration, err error) bool {
		h.record("readyz", time.Now().Add(after), err)
		return h.isFailing()
	}
	require.False(t, isFailing(0, notReady), "at the start")
	require.False(t, isFailing(0, nil))
	h.noteElection()
	require.False(t, isFailing(time.Second, notReady), "while the new leader warms up")
	require.False(t, isFailing(2*time.Second, nil))
	require.True(t, isFailing(3*time.Second, notReady))
	h.markReported(h.unreported())
	require.True(t, isFailing(4*time.Second, notReady))
	require.Empty(t, h.unreported(), "an early repetition is no further failure")
}

func TestPanicIsAFailure(t *testing.T) {
	result := make(chan error, 1)
	probe(context.Background(), func(context.Context) error { panic("two\nlines \xff") }, time.Hour, result)
	require.Equal(t, "panic: two lines ?", reasonOf(<-result))
}
