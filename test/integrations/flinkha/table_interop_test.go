//go:build servers && interop

package flinkha_test

import (
	"testing"
)

// TestTable reproduces the tables in docs/reference/benchmarks.md and logs its figures.
func TestTable(t *testing.T) {
	for _, row := range table() {
		t.Run(row.name, row.run)
	}
}
