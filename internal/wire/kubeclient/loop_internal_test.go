package kubeclient

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
)

func TestLoopListsOnlyAfterAGap(t *testing.T) {
	const change, gone = `{"type": "MODIFIED", "object": {"metadata": {"resourceVersion": "7"}}}`, `{"type": "ERROR", "object": {"code": 410}}`
	for resumes, want := range map[bool]string{
		true:  "list @5 event 200ms ?@7 list @5 200ms list @5 400ms ?@5 800ms ?@5 1.6s ?@5 3.2s ?@5 5s ",
		false: "list @5 event 200ms list @5 400ms list @5 800ms list @5 1.6s list @5 3.2s list @5 5s ",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			answers, got := []string{change + "{", gone, gone, "", "", "", "", ""}, ""
			loop := listwatch.Loop[*Event[struct{}]]{
				StableAfter: time.Second,
				List:        func(context.Context) (uint64, error) { got += "list "; return 5, nil },
				Verify:      func(context.Context, uint64) error { got += "?"; return nil },
				Open: Decoded(func(_ context.Context, revision uint64) (body io.ReadCloser, _ error) {
					got += fmt.Sprintf("@%d ", revision)
					body, answers = io.NopCloser(strings.NewReader(answers[0])), answers[1:]
					return body, nil
				}, JSON[struct{}]),
				Handle: func(*Event[struct{}]) { got += "event " },
				Failed: func(_ context.Context, _ error, _ bool, backoff time.Duration) time.Duration {
					got += backoff.String() + " "
					return backoff
				},
			}
			if resumes {
				loop.IsGone = IsRevisionGone
			}
			loop.Run(ctx)
			require.Equal(t, want, got)
		})
	}
}
