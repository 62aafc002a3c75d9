package main

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/api"
)

// targetRow is one component in one target.
type targetRow struct {
	About string `json:"about"` // GROUP/COMPONENT
	api.TargetState
}

// listTargets lists what the journal knows. Unlike `diff` it asks no backend.
func (g *getCommand) listTargets(ctx context.Context, group, component string) (*listing, error) {
	components, err := g.componentRows(ctx, group, component)
	if err != nil {
		return nil, err
	}
	var rows []targetRow
	for i := range components {
		for _, t := range components[i].Targets {
			rows = append(rows, targetRow{About: components[i].Group + "/" + components[i].Component, TargetState: t})
		}
	}
	l := newListing(rows, targetColumns(g.at.now()), func(r *targetRow) string { return r.About + " " + r.Name })
	l.emptyText = "No target has had a leader to show. `journald diff` also compares the bucket leaders."
	return l, nil
}

func targetColumns(now time.Time) []column[targetRow] {
	return []column[targetRow]{
		{header: "COMPONENT", cell: func(r *targetRow) string { return r.About }},
		{header: "TARGET", cell: func(r *targetRow) string { return r.Name }},
		{header: "KIND", cell: func(r *targetRow) string { return orDash(r.Kind) }},
		{header: "STATE", minWidth: 8, cell: func(r *targetRow) string {
			if r.Foreign {
				return "foreign"
			}
			return r.State
		}},
		{header: "LAST WRITE", timeDependent: true, cell: func(r *targetRow) string { return formatAge(r.LastWrite, now) }},
		{header: "ERROR", cell: func(r *targetRow) string { return orDash(r.Error) }},
	}
}
