//go:build servers

package failover_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// BenchmarkDrain measures the server's processor time for the drain of a process that leads all
// components of a group. The baseline is a health failover of the same components.
func BenchmarkDrain(b *testing.B) {
	for _, components := range []int{1000, 10_000} {
		b.Run(strconv.Itoa(components), func(b *testing.B) {
			p := bin.Start(b, serveArgs(b, "defaults: {policy: {"+managed+"}}")...)
			f := newJournaldFleet(b, components, p)
			f.add()
			f.readUntil(func(fact) bool { return f.leads[0] == components })
			cost := func(move func()) time.Duration {
				f.add()
				before := p.CPU()
				move()
				f.awaitRest()
				return p.CPU() - before
			}
			failover := cost(func() { f.measure("health") })
			compare(b, "cpu", cost(func() {
				for first := 0; first < components; first += perCandidate {
					name := "p1-" + strconv.Itoa(first)
					out, err := bin.Command(b.Context(), "drain", name, "--reason", "test", "--server", p.URL()).CombinedOutput()
					require.NoError(b, err, "%s", out[max(len(out)-1000, 0):])
				}
				f.readUntil(func(fact) bool { return f.leads[2] == components })
			}), failover)
		})
	}
}
