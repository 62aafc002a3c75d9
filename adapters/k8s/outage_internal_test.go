package k8s

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestFailuresAreLoggedRarely(t *testing.T) {
	o, at := outage{}, time.Unix(1000, 0)
	fails := func(after time.Duration, code int) bool { at = at.Add(after); return o.recordFailure(at, code) }
	require.True(t, fails(0, 0), "the first failure")
	require.False(t, fails(time.Second, 0))
	require.True(t, fails(time.Second, http.StatusForbidden), "another status code")
	require.False(t, fails(outageLogInterval-time.Second, http.StatusForbidden))
	require.True(t, fails(time.Second, http.StatusForbidden), "a minute has passed")
	require.Equal(t, time.Unix(1000, 0), o.since)
}

func TestLongOutageIsOneGap(t *testing.T) {
	o, began := outage{}, time.Unix(1000, 0)
	o.recordFailure(began, 0)
	require.False(t, o.gapDue(began))
	require.False(t, o.end(), "the end of a short outage is not logged")
	require.True(t, o.gapDue(began.Add(gapAfter)))
	require.False(t, o.gapDue(began.Add(2*gapAfter)))
	require.True(t, o.end())
	require.False(t, o.end())
}

func TestRetryAfter(t *testing.T) {
	require.Equal(t, 7*time.Second, retryAfter(fmt.Errorf("list: %w", apierrors.NewTooManyRequests("busy", 7))))
	require.Equal(t, 7*time.Second, retryAfter(apierrors.NewServerTimeout(schema.GroupResource{}, "list", 7)))
	require.Equal(t, maxRetryAfter, retryAfter(apierrors.NewTooManyRequests("busy", 86400)))
	require.Zero(t, retryAfter(apierrors.NewForbidden(schema.GroupResource{}, "leaders", nil)))
	require.Zero(t, retryAfter(http.ErrServerClosed))
}
