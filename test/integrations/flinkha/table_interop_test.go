//go:build servers && interop

package flinkha_test

import (
	"testing"
)

// TestTable compares Flink with and without the plug-in, and logs its figures.
func TestTable(t *testing.T) {
	for _, row := range table() {
		t.Run(row.name, row.run)
	}
}
