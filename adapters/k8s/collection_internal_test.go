package k8s

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
)

// returningServer is down until a time, and then has no objects.
type returningServer struct{ at time.Time }

func (s returningServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if time.Now().Before(s.at) {
		return nil, errors.New("no route to host")
	}
	return &http.Response{
		StatusCode: http.StatusOK, Request: r, Header: http.Header{"Content-Type": {"application/json"}},
		Body: io.NopCloser(strings.NewReader(`{"metadata": {"resourceVersion": "7"}}`)),
	}, nil
}

func TestMirrorResumesWithTheAPIServer(t *testing.T) {
	for outage := time.Minute; outage < time.Minute+5*time.Second; outage += time.Second {
		synctest.Test(t, func(t *testing.T) {
			server := returningServer{time.Now().Add(outage)}
			client, err := NewClient(&rest.Config{Host: "http://api", Transport: server}, Options{Now: time.Now, Logger: slog.New(slog.DiscardHandler)})
			require.NoError(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			changes := make(chan struct{}, 1)
			go collection[struct{}]{client: client, api: client.rest[ConfigMap], resource: "services"}.signal(ctx, changes)

			<-changes
			require.LessOrEqual(t, time.Since(server.at), maxProbeInterval+recoveryJitter)
		})
	}
}
