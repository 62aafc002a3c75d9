package listwatch

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestBackoffStartsAgainWhenTheServerIsBack(t *testing.T) {
	down, gone := errors.New("connection refused"), errors.New("too old")
	answers := []error{down, down, down, gone, gone, gone}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var waits []int64
	loop := Loop[int]{
		StableAfter: time.Hour,
		List: func(context.Context) (uint64, error) {
			if errors.Is(answers[len(waits)], down) {
				return 0, down
			}
			return 1, nil
		},
		Open:   func(context.Context, uint64) (Watch[int], error) { return Watch[int]{}, gone },
		IsGone: func(err error) bool { return errors.Is(err, gone) },
		Failed: func(_ context.Context, _ error, _ bool, backoff time.Duration) time.Duration {
			if waits = append(waits, backoff.Milliseconds()); len(waits) == len(answers) {
				cancel()
			}
			return 0
		},
	}
	loop.Run(ctx)
	require.Equal(t, []int64{200, 400, 800, 200, 400, 800}, waits)
}
