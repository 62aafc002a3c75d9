package query

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

// evenIfDelisted is WithShortName for a question about the past. If journald has
// delisted the component, it asks about the moment before that.
func evenIfDelisted(ctx context.Context, r *cli.Remote, name string, at *cli.WhenFlag, run func(name string) error) error {
	unknown := r.WithShortName(ctx, name, run)
	group, component, err := cli.ParseComponent(name)
	if err != nil || at.Text != "" || !cli.IsUnknownName(unknown) {
		return unknown
	}

	query := cli.FilterQuery(group, component, "forget")
	query.Set("limit", "1000")
	var page api.Records
	if err := r.Get(ctx, "/v1/events?"+query.Encode(), &page); err != nil {
		return errors.Join(unknown, fmt.Errorf("it is not known whether it was delisted: %w", err))
	}
	for _, record := range slices.Backward(page.Records) {
		if record.Verdict == view.Applied {
			fmt.Fprintf(r.Err, "%s was delisted with record %d. This is the state before.\n", name, record.Sequence)
			return errors.Join(at.Set(fmt.Sprint("seq:", record.Sequence-1)), run(name))
		}
	}
	return unknown
}
