package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"
)

// BenchmarkPage measures the page with bench.mjs. The baseline of the frame
// rates is the rate of the same browser without movement.
func BenchmarkPage(b *testing.B) {
	for _, c := range []struct {
		view              string
		components, terms int
	}{{"timeline", 200, 50}, {"overview", 5000, 1}} {
		b.Run(c.view, func(b *testing.B) {
			h := newHistory(b, time.Now().Add(-24*time.Hour))
			for term := range c.terms {
				for i := range c.components {
					h.lead(fmt.Sprintf("group-%02d", i%20), fmt.Sprint("node-", (term+i)%3), fmt.Sprintf("job-%04d", i))
					h.wait(23 * time.Hour / time.Duration(c.terms*c.components))
				}
			}
			server := program.Start(b, "--data", h.imported())
			var figures map[string]float64
			for b.Loop() {
				require.NoError(b, json.Unmarshal([]byte(runScript(b, "bench.mjs", server.URL(), c.view)), &figures))
			}
			for unit, value := range figures {
				b.ReportMetric(value, unit)
			}
		})
	}
}
