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
