package server

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func TestAPastPageCorrectsOnlyItsGroups(t *testing.T) {
	v, log := view.New(), &sim.Log{Now: time.Now}
	log.Stored = func(r *journal.Record) { v.Apply(r) }
	for i := range 9 {
		grant := &journal.Grant{Candidate: "a", Session: "S"}
		_, err := log.Add(journal.Event{ID: fmt.Sprint(i), Source: "candidate/a", Group: fmt.Sprint("g", i), Component: "web", Data: grant})
		require.NoError(t, err)
	}
	var corrected, undone []string
	moment := &history.Moment{
		Recorded: func(read func(*view.View, time.Time, view.Liveness)) { read(v, v.Time(), view.Liveness{}) },
		Correct: func(g *view.Group) func() {
			corrected = append(corrected, g.Name)
			return func() { undone = append(undone, g.Name) }
		},
	}
	for _, scope := range []groupsScope{{cursor: groupsPosition{group: "g2"}, limit: 2}, {group: "g7"}, {group: "g8", component: "web"}} {
		_, notFound := (&Server{}).listGroups(moment, scope)
		require.Nil(t, notFound)
	}
	require.Equal(t, []string{"g3", "g4", "g7", "g8"}, corrected)
	require.Equal(t, corrected, undone)
}
