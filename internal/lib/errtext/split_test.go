package errtext_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/errtext"
)

func TestSplit(t *testing.T) {
	a, b, c := errors.New("a"), errors.New("b"), errors.New("c")
	wrapped := fmt.Errorf("wrapped: %w", errors.Join(a, b))
	require.Empty(t, errtext.Split(nil))
	require.Equal(t, []error{a}, errtext.Split(a))
	require.Equal(t, []error{a, b, c}, errtext.Split(errors.Join(errors.Join(a, nil, b), c)))
	require.Equal(t, []error{wrapped, c}, errtext.Split(errors.Join(wrapped, c)), "a wrapped error has more text than its parts")
}
