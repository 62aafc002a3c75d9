package status

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/projector"
)

func TestOnlyRepeatedStallsAreAWarning(t *testing.T) {
	now := time.Now()
	for stalls, warnings := range map[projector.Stalls]int{
		{Count: 1, At: now}: 0,
		{Count: 2, At: now, Preceding: now.Add(-time.Minute)}: 1,
		{Count: 2, At: now, Preceding: now.Add(-time.Hour)}:   0,
	} {
		var r Report
		new(Sampler).reportStalls(&r, stalls)
		require.Len(t, r.Checks, warnings)
	}
}
