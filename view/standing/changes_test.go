package standing_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/view/standing"
)

func TestChangesLeadToTheNextStanding(t *testing.T) {
	draw := func(t *rapid.T) (s standing.Candidate) {
		s.Joined = rapid.Bool().Draw(t, "joined")
		for _, component := range []string{"a", "b", "c", "d"} {
			term := standing.Term{Component: component, Confirmed: rapid.Bool().Draw(t, "confirmed")}
			if yield := rapid.Uint64Range(0, 2).Draw(t, "yield"); yield > 0 {
				term.Yield = &standing.Yield{Sequence: yield}
			}
			if rapid.Bool().Draw(t, "leads") {
				s.Terms = append(s.Terms, term)
			}
		}
		return s
	}
	rapid.Check(t, func(t *rapid.T) {
		from, to := draw(t), draw(t)
		before, changes := slices.Clone(from.Terms), standing.Diff(from, to)
		require.Equal(t, to, changes.After(from))
		require.Equal(t, before, from.Terms)
		for _, term := range changes.Terms {
			require.NotContains(t, from.Terms, term)
		}
		isEmpty := changes.Terms == nil && changes.Ended == nil && from.Joined == to.Joined
		require.Equal(t, isEmpty, standing.Same(from, to))
	})
}
