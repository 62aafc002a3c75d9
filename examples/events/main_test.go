//go:build long || servers

package main

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journaldtest"
	"github.com/leadership-journal/journald/replay/source"
	"github.com/leadership-journal/journald/view"
)

func TestLateTermLoses(t *testing.T) {
	server := journaldtest.NewServer(t, "")
	stopNewer := hold(t, server, term{candidate: "web-2", session: "S2", revision: 12, follows: "S0"})
	hold(t, server, term{candidate: "web-1", session: "S1", revision: 11})()
	web, _ := read(t, server)
	require.Equal(t, "http://web-2:8080", web.Leader().Address)

	stopNewer()
	web, _ = read(t, server)
	require.Nil(t, web.Term)
}

func TestRetryIsTheSameEvent(t *testing.T) {
	js := &failing{errs: []error{nats.ErrTimeout, &jetstream.APIError{Code: 403, Description: "no role"}}}
	require.ErrorContains(t, term{}.report(t.Context(), js), "no role")
	require.Len(t, js.sent, 2)
	require.Equal(t, js.sent[0], js.sent[1])
}

type failing struct {
	jetstream.Publisher
	errs []error
	sent []string
}

func (f *failing) Publish(_ context.Context, _ string, event []byte, _ ...jetstream.PublishOpt) (*jetstream.PubAck, error) {
	f.sent = append(f.sent, string(event))
	return nil, f.errs[len(f.sent)-1]
}

// hold runs a publisher, and returns when the journal has its report.
func hold(t *testing.T, server *journaldtest.Server, held term) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, server.NATSURL, held) }()
	require.Eventually(t, func() bool {
		_, attempts := read(t, server)
		return attempts[held.session] > 0
	}, time.Minute, 10*time.Millisecond)
	return func() {
		cancel()
		require.NoError(t, <-ended)
	}
}

// read returns the state of shop/web, and the last attempt of each session.
func read(t *testing.T, server *journaldtest.Server) (*view.Component, map[string]uint64) {
	records, err := source.Open(server.URL, source.Options{})
	require.NoError(t, err)
	v, attempts := view.New(), map[string]uint64{}
	require.NoError(t, records.Each(t.Context(), 1, func(batch []journal.Record) error {
		for _, r := range batch {
			require.NoError(t, r.Err)
			v.Apply(&r)
			if confirm, ok := r.Event.Data.(*journal.Confirm); ok {
				attempts[confirm.Session] = confirm.Attempt
			}
		}
		return nil
	}))
	return v.Component("shop", "web"), attempts
}
