package query

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func TestNarrowTableKeepsItsAddress(t *testing.T) {
	l := &cli.Listing{Rows: []cli.Row{{Cells: []string{strings.Repeat("c", 40), "holder", strings.Repeat("a", 35), "7", "down"}}}}
	for _, header := range []string{"COMPONENT", "HOLDER", "ADDRESS", "EPOCH", "AVAILABILITY"} {
		l.Columns = append(l.Columns, cli.Heading{Header: header})
	}
	narrowLeaders(l)
	for _, c := range l.Columns {
		require.Equal(t, c.Header == "AVAILABILITY", c.Wide, c.Header)
	}
}
