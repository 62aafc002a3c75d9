package main

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journaldtest"
)

func TestUnhealthyLeaderStepsDown(t *testing.T) {
	server := journaldtest.NewServer(t, "defaults: {policy: {health: {failureThreshold: 1}}}")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	standby := make(chan error, 1)
	go func() { standby <- process{server: server.URL, name: "web-2", incarnation: "1"}.run(ctx) }()

	leader := process{server: server.URL, name: "web-1", incarnation: "1", session: "S1", revision: 11, unhealthy: "disk full"}
	require.NoError(t, leader.run(ctx))
	require.NoError(t, ctx.Err(), "it was not told to step down")
	response, err := http.Get(server.URL + "/v1/groups/shop/components/web/leader")
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, http.StatusServiceUnavailable, response.StatusCode, "its term has not ended")

	cancel()
	require.NoError(t, <-standby)
}
