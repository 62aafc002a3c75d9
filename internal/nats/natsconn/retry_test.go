package natsconn_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// unanswered returns a request that gets no answer the first few times, and
// counts the attempts.
func unanswered(times int, answer error) (request func(context.Context) error, attempts *int) {
	attempts = new(int)
	return func(ctx context.Context) error {
		if *attempts++; *attempts <= times {
			<-ctx.Done()
			return fmt.Errorf("ask: %w", ctx.Err())
		}
		return answer
	}, attempts
}

func TestRetryUntilAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		require.NoError(t, natsconn.Retry(t.Context(), func(ctx context.Context) error {
			if attempts++; attempts == 1 {
				<-ctx.Done()
				return nats.ErrTimeout // as the object store returns it
			}
			return nil
		}))
		require.Equal(t, 2, attempts)
	})
	synctest.Test(t, func(t *testing.T) {
		request, attempts := unanswered(2, nil)
		began := time.Now()
		require.NoError(t, natsconn.Retry(t.Context(), request))
		require.Equal(t, 3, *attempts)
		require.Equal(t, 3*time.Second, time.Since(began))
	})
}

// The object store reads from a pipe with the deadline of the context, and either may expire first.
func TestRetryAfterReadDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 1000 {
			attempts := 0
			require.NoError(t, natsconn.Retry(t.Context(), func(ctx context.Context) error {
				if attempts++; attempts > 1 {
					return nil
				}
				silent, _ := net.Pipe()
				deadline, _ := ctx.Deadline()
				require.NoError(t, silent.SetReadDeadline(deadline))
				_, err := silent.Read(make([]byte, 1))
				return err
			}))
		}
	})
}

func TestRetryReturnsErrorOfServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer := errors.New("no such stream")
		request, attempts := unanswered(1, answer)
		require.ErrorIs(t, natsconn.Retry(t.Context(), request), answer)
		require.Equal(t, 2, *attempts)
	})
}

// A cluster that elects its leader answers at once, with an error.
func TestRetryWhileClusterStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		require.NoError(t, natsconn.Retry(t.Context(), func(context.Context) error {
			if attempts++; attempts < 100 {
				return &jetstream.APIError{Code: 503, ErrorCode: 10008, Description: "JetStream system temporarily unavailable"}
			}
			return nil
		}))
		require.Equal(t, 100, attempts)
	})
}

func TestRetryEndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		request, attempts := unanswered(100, nil)
		began := time.Now()
		require.ErrorIs(t, natsconn.Retry(ctx, request), context.DeadlineExceeded)
		require.Equal(t, 10*time.Second, time.Since(began))
		require.Equal(t, 4, *attempts)
	})
}
