package query

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
)

// targetRow is one component in one target.
type targetRow struct {
	About string `json:"about"` // GROUP/COMPONENT
	api.TargetState
}

// listTargets lists what the journal knows. Unlike `diff` it asks no backend.
func (g *getCommand) listTargets(ctx context.Context, group, component string) (*cli.Listing, error) {
	components, err := g.ComponentRows(ctx, group, component)
	if err != nil {
		return nil, err
	}
	var rows []targetRow
	for i := range components {
		for _, t := range components[i].Targets {
			rows = append(rows, targetRow{About: components[i].Group + "/" + components[i].Component, TargetState: t})
		}
	}
	l := cli.NewListing(rows, targetColumns(g.At.Now()), func(r *targetRow) string { return r.About + " " + r.Name })
	l.EmptyText = "No target has published a leader yet."
	if slices.ContainsFunc(components, func(c api.ComponentRow) bool { return c.HasConfirmedHolder() }) {
		l.EmptyText = "No targets are configured for these leaders, so they are published only in the NATS bucket leaders."
	}
	return l, nil
}

func targetColumns(now time.Time) []cli.Column[targetRow] {
	return []cli.Column[targetRow]{
		{Header: "COMPONENT", Cell: func(r *targetRow) string { return r.About }},
		{Header: "TARGET", Cell: func(r *targetRow) string { return r.Name }},
		{Header: "KIND", Cell: func(r *targetRow) string { return cli.OrDash(r.Kind) }},
		{Header: "STATE", MinWidth: 8, Cell: func(r *targetRow) string {
			if r.Foreign {
				return "foreign"
			}
			return r.State
		}},
		{Header: "LAST WRITE", TimeDependent: true, Cell: func(r *targetRow) string { return cli.FormatAge(r.LastWrite, now) }},
		{Header: "ERROR", Cell: func(r *targetRow) string { return cli.OrDash(r.Error) }},
	}
}
