package main

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
)

// watch implements `journald get --watch` after the initial listing l has been
// printed. Each new record triggers a call of list, and the rows that differ
// from their last printed version are printed again.
func (g *getCommand) watch(
	ctx context.Context, out *printer, group string, l *listing, list func() (*listing, error),
) error {
	printedCells := map[string][]string{}
	for _, r := range l.rows {
		printedCells[r.name] = stableCells(l, r)
	}

	out.omitHeader = len(l.rows) > 0
	update := func(at time.Time) error {
		next, err := list()
		if err != nil {
			return err
		}

		changed := *next
		changed.rows = nil
		for _, r := range next.rows {
			if !slices.Equal(printedCells[r.name], stableCells(next, r)) {
				printedCells[r.name] = stableCells(next, r)
				changed.rows = append(changed.rows, r)
			}
		}

		if len(changed.rows) == 0 {
			return nil
		}

		changed.addTime(at)
		err = out.print(&changed)
		out.omitHeader = true
		return err
	}

	// Changes between the initial listing and the start of the stream would be
	// missed, so also update on connecting.
	onConnect := func() error { return update(time.Now()) }
	onRecord := func(r *api.Record) error { return update(r.Time) }
	return g.watchRecords(ctx, filterQuery(group, anyComponent, anyKind), 0, onConnect, onRecord)
}

// stableCells returns the cells of a row, except those that change with the
// time alone, such as an age.
func stableCells(l *listing, r row) []string {
	var cells []string
	for i, c := range r.cells {
		if !l.columns[i].timeDependent {
			cells = append(cells, c)
		}
	}
	return cells
}
