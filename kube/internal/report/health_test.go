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
			h.record("disk", err)
			for _, run := range h.unreported() {
				numbers = append(numbers, run.number)
			}
			h.markReported(h.unreported())
		}
		return numbers
	}
	full := errors.New("full")
	require.Equal(t, []uint64{1, 2, 4, 5, 6, 7, 8}, report(nil, nil, nil, full, full, full, nil, nil, nil))

	h.record("disk", full)
	require.Len(t, h.unreported(), 1) // its answer is lost
	require.Equal(t, []uint64{11, 12}, report(nil, nil, nil))
	h.reportAgain()
	require.Equal(t, []uint64{14}, report(nil))
}

func TestPanicIsAFailure(t *testing.T) {
	result := make(chan error, 1)
	probe(context.Background(), func(context.Context) error { panic("two\nlines \xff") }, time.Hour, result)
	require.Equal(t, "panic: two lines ?", reasonOf(<-result))
}
