package scenario

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkTime runs the same failovers with half a year between them and with
// an hour. The ratio must stay near 1: a run costs what its events cost.
func BenchmarkTime(b *testing.B) {
	compareRuns(b, failovers(b, 10, "4380h"), failovers(b, 10, "1h"), 1)
}

// BenchmarkSize runs an hour with 500 components and with 50. The ratio is that
// of the times for each component, and must stay near 1.
func BenchmarkSize(b *testing.B) {
	compareRuns(b, elections(b, 500), elections(b, 50), 10)
}

// compareRuns runs two scenarios in turn. It reports the time of the first one,
// and its ratio to that of the second one times a factor.
func compareRuns(b *testing.B, s, baseline *Scenario, factor float64) {
	b.Helper()
	var took, baselineTook time.Duration
	for b.Loop() {
		took += timeOf(b, s)
		baselineTook += timeOf(b, baseline)
	}
	b.ReportMetric(took.Seconds()*1000/float64(b.N), "ms/run")
	b.ReportMetric(took.Seconds()/baselineTook.Seconds()/factor, "ratio")
}

func timeOf(b *testing.B, s *Scenario) time.Duration {
	b.Helper()
	began := time.Now()
	require.NoError(b, Run(b.Context(), s, Options{}))
	return time.Since(began)
}

// failovers returns a scenario in which the leader crashes again and again.
func failovers(b *testing.B, n int, wait string) *Scenario {
	b.Helper()
	text := "name: failovers\npolicy: {election: managed}\nsteps:\n" +
		"  - join: {candidate: a, components: [c]}\n  - join: {candidate: b, components: [c]}\n"
	for i := range n {
		text += fmt.Sprintf("  - advance: %s\n  - silent: %c\n  - advance: 1m\n  - alive: %[2]c\n", wait, "ab"[i%2])
	}
	return parse(b, text)
}

// elections returns a scenario of an hour with n components, each with a
// candidate of its own.
func elections(b *testing.B, n int) *Scenario {
	b.Helper()
	var text strings.Builder
	text.WriteString("name: elections\npolicy: {election: managed}\nsteps:\n")
	for i := range n {
		fmt.Fprintf(&text, "  - join: {candidate: k%d, components: [c%[1]d]}\n", i)
		fmt.Fprintf(&text, "  - confirm: {component: c%d, session: S%[1]d, address: a}\n", i)
	}
	text.WriteString("  - advance: 1h\n")
	return parse(b, text.String())
}

func parse(b *testing.B, text string) *Scenario {
	b.Helper()
	s, err := Parse([]byte(text))
	require.NoError(b, err)
	return s
}
