package main

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journaldtest"
	"github.com/leadership-journal/journald/replay/source"
)

func TestPrintsTheLeaders(t *testing.T) {
	server := journaldtest.NewServer(t, "")
	response, err := http.Post(server.URL+"/v1/events?require=applied", "application/json", strings.NewReader(`[
		{"kind": "grant", "group": "shop", "component": "web", "candidate": "web-1", "session": "S1",
		 "lock": {"kind": "lease", "revision": 11}},
		{"kind": "confirm", "group": "shop", "component": "web", "candidate": "web-1", "session": "S1",
		 "address": "http://web-1:8080", "attempt": 1}]`))
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())

	var out strings.Builder
	require.NoError(t, run(t.Context(), &out, server.URL, source.Options{}))
	require.Regexp(t, `^\S+ shop/web: web-1 at http://web-1:8080\n\d+ records verified`, out.String())
}

func TestFailsForAFalseCheckpoint(t *testing.T) {
	server := journaldtest.NewServer(t, "instance: a")
	conn, err := nats.Connect(server.NATSURL)
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Request("leadership._._.checkpoint", []byte(`{"specversion": "1.0", "id": "1", "source": "projector/a",
		"type": "leadership.checkpoint.v1", "subject": "_",
		"data": {"sequence": 1, "treeSize": 1, "viewHash": "00", "rootHash": "00"}}`), time.Minute)
	require.NoError(t, err)

	var out strings.Builder
	require.ErrorContains(t, run(t.Context(), &out, server.URL, source.Options{}), "violations")
	require.Contains(t, out.String(), `violates the rule "root"`)
}
