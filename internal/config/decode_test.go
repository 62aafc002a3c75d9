package config_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUndefinedAliasInMap(t *testing.T) {
	var err error
	require.NotPanics(t, func() { _, err = load(t, "defaults:\n  policy:\n    onErase: {x: *nope}\n") })
	require.ErrorContains(t, err, "onErase.x")
	require.ErrorContains(t, err, "is an alias without an anchor")
}
