package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

// evenIfForgotten is withShortName for a question about the past. If journald has
// forgotten the component, it asks about the moment before that.
func evenIfForgotten(ctx context.Context, r *remote, name string, at *whenFlag, run func(name string) error) error {
	unknown := r.withShortName(ctx, name, run)
	group, component, err := parseComponent(name)
	if err != nil || at.text != "" || !isUnknownName(unknown) {
		return unknown
	}

	query := filterQuery(group, component, "forget")
	query.Set("limit", "1000")
	var page api.Records
	if err := r.get(ctx, "/v1/events?"+query.Encode(), &page); exitCode(ctx, err) > exitUsage { // an older server refuses the kind
		return errors.Join(unknown, fmt.Errorf("it is not known whether it was forgotten: %w", err))
	}
	for _, record := range slices.Backward(page.Records) {
		if record.Verdict == view.Applied {
			fmt.Fprintf(r.err, "%s was forgotten with record %d. This is the state before.\n", name, record.Sequence)
			return errors.Join(at.Set(fmt.Sprint("seq:", record.Sequence-1)), run(name))
		}
	}
	return unknown
}
