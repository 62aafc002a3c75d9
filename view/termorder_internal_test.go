package view

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGroundsAreThoseOfTheManual(t *testing.T) {
	manual, err := os.ReadFile("../docs/internals/rules.md")
	require.NoError(t, err)
	orders := map[claimOrder]string{olderClaim: "older", unprovenClaim: "unproven"}
	rows := make([]string, 0, len(grounds))
	for _, g := range grounds {
		rows = append(rows, fmt.Sprintf("| %s | %s | %g s |", g.name, orders[g.overrules], g.wait.Seconds()))
	}
	require.Equal(t, rows, regexp.MustCompile(`(?m)^\| \w+ \| (older|unproven) \|[^|]+\|`).FindAllString(string(manual), -1))
}

func TestReportIsBeforeOnlyALaterOne(t *testing.T) {
	const second = timestamp(1e9)
	at := func(m timestamp) *claim { return &claim{Stated: m, Heard: m} }
	require.False(t, at(second+1).isBefore(at(second+1)))
	require.True(t, at(second+1).isBefore(at(second+2)))
	require.False(t, at(second).isBefore(at(2*second-1)), "a whole second stands for any time in it")
	require.True(t, at(second).isBefore(at(2*second)))
}
