//go:build servers

package zk_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExamplePublishes(t *testing.T) {
	require.NoError(t, publishLeader(t.Context(), single.Servers(t)))
}
