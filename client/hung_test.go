package client

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal/alive"
)

// delayedServers answers each request after a time, or refuses it if that is negative.
type delayedServers func(*http.Request) time.Duration

func (delay delayedServers) RoundTrip(r *http.Request) (*http.Response, error) {
	if d := delay(r); d < 0 || !sleep.For(r.Context(), d) {
		return nil, io.ErrUnexpectedEOF
	}
	body := "{}"
	if strings.HasSuffix(r.URL.Path, "/watch") {
		body = `data: {"sequence":1` + time.Now().Format("0405") + `,"candidate":"k","terms":[{}],"policy":{"election":"managed"}}` + "\n\n"
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func openDelayed(t *testing.T, delay delayedServers) Client {
	c, err := Open(t.Context(), Options{Server: "http://a,http://b", Group: "g", Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	c.(*httpClient).http.Transport, c.(*httpClient).streams.Transport = delay, delay
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}

func TestHungServerIsLeftAndASlowOneIsNot(t *testing.T) {
	for _, call := range []func(*testing.T, Client){
		func(t *testing.T, c Client) {
			require.Equal(t, io.EOF, c.Follow(t.Context(), "k", func(Standing) error { return io.EOF }))
		},
		func(t *testing.T, c Client) {
			_, err := c.Renew(t.Context(), alive.Key{}, alive.Heartbeat{}, 0)
			require.NoError(t, err)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			c := openDelayed(t, func(r *http.Request) time.Duration { return map[string]time.Duration{"a": time.Hour}[r.URL.Host] })
			call(t, c)
			call(t, c)
			require.Less(t, time.Since(began), 3*time.Second)

			began = time.Now()
			call(t, openDelayed(t, func(*http.Request) time.Duration { return 4 * time.Second }))
			require.Equal(t, 4*time.Second, time.Since(began))
		})
	}
}

func TestRenewalSucceedsIfEachServerNeedsMoreThanItsPartOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow = 1500 * time.Millisecond
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		began := time.Now()
		_, err := openDelayed(t, func(*http.Request) time.Duration { return slow }).Renew(ctx, alive.Key{}, alive.Heartbeat{}, 0)
		require.NoError(t, err)
		require.Equal(t, slow, time.Since(began))
	})
}

func TestLeaderFollowsSoonAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := time.Now()
		c := openDelayed(t, func(*http.Request) time.Duration { return min(time.Since(back), 0) })
		for range 10 {
			began := time.Now()
			require.Equal(t, io.EOF, c.Follow(t.Context(), "k", func(Standing) error {
				if back = began.Add(time.Minute); time.Now().Before(back) {
					return nil
				}
				return io.EOF
			}))
			require.LessOrEqual(t, time.Since(back), 200*time.Millisecond)
		}
	})
}

func TestRequestsGoToTheServerOfTheStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var renewedAt string
		c := openDelayed(t, func(r *http.Request) time.Duration {
			if r.Method == http.MethodPut {
				renewedAt = r.URL.Host
			} else if r.URL.Host == "a" {
				return -1
			}
			return 0
		})
		require.Equal(t, io.EOF, c.Follow(t.Context(), "k", func(Standing) error { return io.EOF }))
		_, err := c.Renew(t.Context(), alive.Key{}, alive.Heartbeat{}, 0)
		require.NoError(t, err)
		require.Equal(t, "b", renewedAt)
	})
}

func TestOverdueRequestsShareTheirProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var probes atomic.Int64
		c := openDelayed(t, func(r *http.Request) time.Duration {
			if r.URL.Path == "/livez" {
				probes.Add(1)
			}
			return 4 * time.Second
		})
		errs := make(chan error, 10)
		for range cap(errs) {
			go func() {
				_, err := c.Renew(t.Context(), alive.Key{}, alive.Heartbeat{}, 0)
				errs <- err
			}()
		}
		for range cap(errs) {
			require.NoError(t, <-errs)
		}
		require.EqualValues(t, 2, probes.Load())
	})
}

func TestProbeKeepsItsConnection(t *testing.T) {
	peers := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peers <- r.RemoteAddr
		_, _ = io.WriteString(w, "ok\n")
	}))
	defer server.Close()
	c, err := Open(t.Context(), Options{Server: server.URL, Group: "g", Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	for range cap(peers) {
		require.True(t, c.(*httpClient).probe(t.Context(), 0))
	}
	first, second := <-peers, <-peers
	require.Equal(t, first, second)
	require.NoError(t, c.Close())
}
