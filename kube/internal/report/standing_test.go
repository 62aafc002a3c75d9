package report

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestANewIncarnationReportsAHeldLeaseAgain(t *testing.T) {
	for _, isHeld := range []bool{true, false} {
		r := &Reporter{config: Config{IsHeld: func() bool { return isHeld }}, known: termReport{session: "S1", granted: 7, isShown: true}}
		(&member{reporters: []*Reporter{r}}).startOver()
		require.Equal(t, isHeld, r.known.granted == 0)
		require.Equal(t, "S1", r.known.session)
	}
}
