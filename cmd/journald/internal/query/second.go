package query

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
)

// noteChangeInSecond tells the user if --at names a whole second in which a leader
// changed. Tables and logs cut off the fraction, so a time that is copied from
// them lies just before the change. The note is left out if a request fails.
func noteChangeInSecond(ctx context.Context, r *cli.Remote, at *cli.WhenFlag, group, component string) {
	start, err := time.Parse(time.RFC3339, at.Position)
	if err != nil || at.Relative || start.Nanosecond() != 0 {
		return
	}
	rowsAt := func(position string) ([]api.ComponentRow, error) {
		g := &cli.GroupReader{Remote: r, Ended: true}
		g.At.Text, g.At.Position = position, position
		return g.ComponentRows(ctx, group, component)
	}
	before, err := rowsAt(at.Position)
	if err != nil {
		return
	}
	after, err := rowsAt(start.Add(time.Second - time.Nanosecond).Format(time.RFC3339Nano))
	if err != nil && time.Since(start) < time.Second { // the second is not over yet
		after, err = rowsAt("")
	}
	changed := changedTerms(before, after)
	if err != nil || len(changed) == 0 {
		return
	}

	first := &changed[0]
	text := fmt.Sprintf("the leader of %s/%s changed to %s", first.Group, first.Component, cli.FirstNonEmpty(first.Candidate, "nobody"))
	if len(changed) > 1 {
		text += ", with changes in " + cli.Plural(len(changed)-1, "other component")
	}
	fmt.Fprintf(r.Err, "--at %s is the start of a second in which %s.\n", at.Text, cli.Printable(text))
}

// changedTerms reduces after to the rows with another term or holder than before.
func changedTerms(before, after []api.ComponentRow) []api.ComponentRow {
	old := map[string]api.ComponentRow{}
	for _, r := range before {
		old[r.Group+"/"+r.Component] = r
	}
	return slices.DeleteFunc(after, func(r api.ComponentRow) bool {
		was := old[r.Group+"/"+r.Component]
		return was.Epoch == r.Epoch && was.Candidate == r.Candidate
	})
}
