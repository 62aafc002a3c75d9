package main

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"github.com/leadership-journal/journald/internal/api"
)

// groupReader fetches groups with their components and candidates.
type groupReader struct {
	*remote
	ended bool // also list the elections that have ended
	at    asOfFlag
}

// warnOfBlindObservers reports whether a list of leaders may lack elections. It is
// silent if the status can't be had, as from an older server.
func (g *groupReader) warnOfBlindObservers(ctx context.Context) (warned bool) {
	status, err := g.status(ctx)
	if i := slices.IndexFunc(status.Concerns, func(c api.Concern) bool { return c.Name == "observers" }); err == nil && i >= 0 {
		fmt.Fprintln(g.err, "Elections may be missing. "+printable(status.Concerns[i].Detail)+".")
		return true
	}
	return false
}

// groups returns all groups, or only the named one.
func (g *groupReader) groups(ctx context.Context, name string) ([]api.GroupRow, error) {
	return g.readGroups(ctx, filterQuery(name, anyComponent, anyKind))
}

// readGroups fetches all pages of the groups that query selects. The server may
// split a large group across consecutive pages, and its parts are merged here.
func (g *groupReader) readGroups(ctx context.Context, query url.Values) ([]api.GroupRow, error) {
	var all []api.GroupRow
	group, component := query.Get("group"), query.Get("component")
	query.Set("limit", "500")
	if g.ended && !query.Has("component") {
		query.Set("ended", "true")
	}
	for {
		var page api.Groups
		err := g.get(ctx, g.at.addTo("/v1/groups?"+query.Encode()), &page)
		if dropUnknownFilter(err, query) {
			continue
		}
		if err != nil {
			return nil, err
		}

		g.at.pinTime(page.AsOf)
		for _, group := range page.Groups {
			if last := len(all) - 1; last >= 0 && all[last].Name == group.Name {
				all[last].Candidates = append(all[last].Candidates, group.Candidates...)
				all[last].Components = append(all[last].Components, group.Components...)
				continue
			}
			all = append(all, group)
		}

		switch {
		case page.Next != "":
			query.Set("cursor", page.Next)
		case group != query.Get("group") || component != query.Get("component"):
			return filterGroups(all, group, component)
		default:
			return all, nil
		}
	}
}

// componentRows returns the components of a group, or only the named one. An
// empty group means all groups.
func (g *groupReader) componentRows(ctx context.Context, group, component string) ([]api.ComponentRow, error) {
	groups, err := g.readGroups(ctx, filterQuery(group, component, anyKind))
	if err != nil {
		return nil, err
	}
	var all []api.ComponentRow
	for _, groupRow := range groups {
		all = append(all, groupRow.Components...)
	}
	return all, nil
}
