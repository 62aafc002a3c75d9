package whatif

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDifferencesAreLimited(t *testing.T) {
	const count = MaxDifferences + 5
	for name, test := range map[string]struct {
		would  []string // kinds that follow the yields of the baseline
		more   int
		paired bool
	}{
		"other decisions": {would: []string{"hold"}, more: 2*count - MaxDifferences},
		"later decisions": {would: []string{"yield"}, more: count - MaxDifferences, paired: true},
		"late partners":   {would: []string{"hold", "yield"}, more: 2*count - MaxDifferences, paired: true},
	} {
		t.Run(name, func(t *testing.T) {
			var now time.Time
			decide := func(kind string) []namedDecision {
				now = now.Add(time.Second)
				return []namedDecision{{componentName: "g/web", Decision: Decision{Kind: kind, Time: now}}}
			}
			c := &comparison{baseline: &simulation{}, alternative: &simulation{}, components: map[string]*componentDecisions{}}
			for range count {
				c.compareDecisions(decide("yield"), nil)
			}
			for _, kind := range test.would {
				for range count {
					c.compareDecisions(nil, decide(kind))
				}
			}

			report := c.componentReport("g/web")
			require.Equal(t, test.more, report.More)
			require.Len(t, report.Differences, MaxDifferences)
			for _, d := range report.Differences {
				require.NotNil(t, d.Was)
				require.Equal(t, test.paired, d.Would != nil)
			}
		})
	}
}
