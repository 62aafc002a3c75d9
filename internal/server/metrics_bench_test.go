package server_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// BenchmarkScrape reads /metrics with 100,100 components. The ratio is to 100
// components, in the same run. Both have the same number of series.
func BenchmarkScrape(b *testing.B) {
	h := start(b, options{settings: settingsWith(journal.Target{Name: "t", Kind: "test", Observe: true})})
	grant := func(count int) {
		events := make([]journal.Event, min(count, 1000))
		for first := 0; first < count; first += len(events) {
			for i := range events {
				events[i] = journal.Event{
					ID: fmt.Sprintf("%d-%d", count, first+i), Source: "observer/x", Group: "flink", Component: fmt.Sprintf("c%d-%d", count, first+i),
					Time: time.Now().UTC(), Data: &journal.Grant{Candidate: "x", Session: "S"},
				}
			}
			acks, err := h.log.Append(b.Context(), events...)
			require.NoError(b, err)
			require.NoError(b, h.projector.Wait(b.Context(), acks[len(acks)-1].Sequence))
		}
	}
	measure := func() time.Duration {
		began := time.Now()
		for range 50 {
			answer := httptest.NewRecorder()
			h.handler.ServeHTTP(answer, httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/metrics", nil))
			require.Equal(b, http.StatusOK, answer.Code)
		}
		return time.Since(began)
	}
	grant(100)
	measure()
	small := measure()
	grant(100_000)
	var large time.Duration
	for b.Loop() {
		large += measure()
	}
	b.ReportMetric(float64(large)/float64(b.N)/float64(small), "x-small")
}
