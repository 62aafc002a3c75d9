package view

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestAttemptInOneTermLeavesTheOthersAlone(t *testing.T) {
	var recent attemptLists
	var one, other []lastConfirmAttempt
	confirm := func(list *[]lastConfirmAttempt, candidate string, attempt uint64) bool {
		return recent.record(list, "a", &journal.Confirm{Candidate: candidate, Attempt: attempt})
	}
	require.True(t, confirm(&one, "a", 1))
	require.True(t, confirm(&other, "a", 1))
	require.Same(t, &one[0], &other[0])

	require.True(t, confirm(&one, "a", 5))
	require.True(t, confirm(&one, "b", 1))
	require.True(t, confirm(&one, "a", 6))
	require.False(t, confirm(&one, "a", 2))
	require.Equal(t, []lastConfirmAttempt{{"a", 6}, {"b", 1}}, one)
	require.Equal(t, []lastConfirmAttempt{{"a", 1}}, other)
}
