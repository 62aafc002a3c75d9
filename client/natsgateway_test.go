package client_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal"
)

func openOverNATS(tb testing.TB, identities bool) client.Client {
	srv := newStoppedServer(tb)
	srv.identities = identities
	srv.start()
	tb.Cleanup(func() { srv.stop() })
	return protocol{scheme: "nats://"}.open(tb, srv.nats)
}

func TestGatewayRefusesLargeBatch(t *testing.T) {
	events := make([]journal.Event, 6)
	for i := range events {
		events[i] = join("jm-1")
		require.NoError(t, events[i].SetAttribute("padding", strings.Repeat("x", 200<<10)))
	}
	_, err := openOverNATS(t, true).Append(t.Context(), events...)
	require.ErrorContains(t, err, "max_payload")
	require.True(t, client.IsPermanent(err))
}

// BenchmarkGateway appends over NATS with and without identities, in turns.
func BenchmarkGateway(b *testing.B) {
	clients := []client.Client{openOverNATS(b, false), openOverNATS(b, true)}
	var spent [2]time.Duration
	for n := 0; b.Loop(); n++ {
		for i, c := range clients {
			start := time.Now()
			_, err := c.Append(b.Context(), grant("jm-1", strconv.Itoa(n)))
			spent[i] += time.Since(start)
			require.NoError(b, err)
		}
	}
	b.ReportMetric(float64(spent[0].Microseconds())/float64(b.N), "direct-µs")
	b.ReportMetric(float64(spent[1])/float64(spent[0]), "gateway/direct")
}
