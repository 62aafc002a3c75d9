package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// The answer has the reason why an event was not stored, and advises whether to
// send it again.
func TestErrorsOfAppends(t *testing.T) {
	for says, err := range map[string]error{
		"the journal's disk is full: make room; journald then exits and has to be restarted; events may or may not be stored": fmt.Errorf("append: %w: %w",
			journal.ErrNoSpace, context.DeadlineExceeded),
		"the journal can't be reached; events may or may not be stored": errors.New("no answer"),
	} {
		r := AsError(t.Context(), slog.New(slog.DiscardHandler), err)
		require.Equal(t, http.StatusServiceUnavailable, r.Status)
		require.Contains(t, r.Detail, says)
		require.NotZero(t, r.RetryAfter)
	}
}
