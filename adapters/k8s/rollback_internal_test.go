package k8s

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// quietServer has no objects, and ends each watch after a minute. No request fails, whatever its revision.
type quietServer struct{ revision atomic.Int64 }

func (s *quietServer) RoundTrip(r *http.Request) (*http.Response, error) {
	body := io.NopCloser(strings.NewReader(fmt.Sprintf(`{"metadata": {"resourceVersion": "%d"}}`, s.revision.Load())))
	if r.URL.Query().Has("watch") {
		body = io.NopCloser(silence{r})
	}
	return &http.Response{StatusCode: http.StatusOK, Request: r, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}, nil
}

type silence struct{ request *http.Request }

func (s silence) Read([]byte) (int, error) {
	sleep.For(s.request.Context(), time.Minute)
	return 0, io.EOF
}

func TestWatchStartsAgainIfTheRevisionHasFallen(t *testing.T) {
	for name, watch := range map[string]func(t *testing.T, c *Client, listed func()){
		"a target": func(t *testing.T, c *Client, listed func()) {
			target, err := c.Connect("g", journal.Target{Name: "cm", Kind: ConfigMap, Layout: JSON, Namespace: "shop", Object: "leaders"})
			require.NoError(t, err)
			require.ErrorIs(t, target.Watch(t.Context(), func(o projector.Observation) error {
				if o.Gap {
					listed()
				}
				return nil
			}), context.Canceled)
		},
		"Services": func(t *testing.T, c *Client, listed func()) {
			services := collection[struct{}]{client: c, api: c.rest[ConfigMap], resource: "services"}
			services.mirror(t.Context(), nil, func(map[string]*struct{}) { listed() })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var server quietServer
				var lists atomic.Int64
				var watching sync.WaitGroup
				t.Cleanup(watching.Wait)
				config := &rest.Config{Host: "http://api", Transport: &server}
				client, err := NewClient(config, Options{Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
				require.NoError(t, err)
				server.revision.Store(100)
				watching.Go(func() { watch(t, client, func() { lists.Add(1) }) })
				sleep.For(t.Context(), 150*time.Second)
				require.EqualValues(t, 1, lists.Load())

				server.revision.Store(7)
				sleep.For(t.Context(), 5*time.Minute)
				require.EqualValues(t, 2, lists.Load())
			})
		})
	}
}
