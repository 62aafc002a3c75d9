package query

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
)

// watch implements `journald get --watch` after the initial listing l has been
// printed. Each new record triggers a call of list, and the rows that differ
// from their last printed version are printed again.
func (g *getCommand) watch(
	ctx context.Context, out *cli.Printer, group string, l *cli.Listing, list func() (*cli.Listing, error),
) error {
	printedCells := map[string][]string{}
	for _, r := range l.Rows {
		printedCells[r.Name] = stableCells(l, r)
	}

	out.OmitHeader = len(l.Rows) > 0
	update := func(at time.Time) error {
		next, err := list()
		if err != nil {
			return err
		}

		changed := *next
		changed.Rows = nil
		for _, r := range next.Rows {
			if !slices.Equal(printedCells[r.Name], stableCells(next, r)) {
				printedCells[r.Name] = stableCells(next, r)
				changed.Rows = append(changed.Rows, r)
			}
		}

		if len(changed.Rows) == 0 {
			return nil
		}

		changed.AddTime(at)
		err = out.Print(&changed)
		out.OmitHeader = true
		return err
	}

	// Changes between the initial listing and the start of the stream would be
	// missed, so also update on connecting.
	onConnect := func() error { return update(time.Now()) }
	onRecord := func(r *api.Record) error { return update(r.Time) }
	return g.WatchRecords(ctx, cli.FilterQuery(group, cli.AnyComponent, cli.AnyKind), 0, onConnect, onRecord)
}

// stableCells returns the cells of a row, except those that change with the
// time alone, such as an age.
func stableCells(l *cli.Listing, r cli.Row) []string {
	var cells []string
	for i, c := range r.Cells {
		if !l.Columns[i].TimeDependent {
			cells = append(cells, c)
		}
	}
	return cells
}
