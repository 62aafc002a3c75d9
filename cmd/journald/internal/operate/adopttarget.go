package operate

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

// adoptTarget lifts the refusals of a target, and waits until it is written.
func (a *adoptCommand) adoptTarget(ctx context.Context) error {
	if err := a.checkTarget(ctx); err != nil {
		return err
	}
	order := func(group string) error { return a.order(ctx, group, journal.TargetPrefix+a.target) }
	if err := orderEach(a.Remote, []string{a.group}, order); err != nil {
		return err
	}
	for deadline := time.Now().Add(a.Timeout); ; sleep.For(ctx, adoptPollInterval) {
		rows, err := a.readRows(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(rows, func(r adoptRow) bool { return r.Name == a.target && r.State != view.InSync && r.Error != "" })
		switch {
		case i < 0:
			fmt.Fprintf(a.Err, "The target %s refuses no write.\n", a.target)
			return nil
		case time.Now().After(deadline):
			return &cli.ExitError{Code: cli.ExitTimeout, Err: fmt.Errorf(
				"the order is stored, but %s still fails; remove the cause, and run the command again: %s",
				rows[i].name(), cli.Printable(rows[i].Error))}
		}
	}
}

// checkTarget reads the target, to store no order that is in vain. The write checks for participants again.
func (a *adoptCommand) checkTarget(ctx context.Context) error {
	rows, err := a.DiffRows(ctx, a.group)
	if err != nil {
		return err
	}
	rows = slices.DeleteFunc(rows, func(r api.DiffRow) bool {
		return r.Target != a.target || r.Kind == api.BuiltIn || r.Guarded || r.State == compare.Observed
	})
	if len(rows) == 0 {
		return cli.NegativeAnswer(fmt.Errorf("journald writes no target %q in %s; see `journald get targets`", a.target, a.group))
	}
	for _, r := range rows {
		if r.Actual != nil && len(r.Actual.Participants) > 0 {
			return &cli.ExitError{Code: cli.ExitConflict, Err: fmt.Errorf(
				"nothing was stored: another election is under way where %s/%s is to be published; first stop its participants: %s",
				r.Group, r.Component, cli.Printable(strings.Join(r.Actual.Participants, ", ")))}
		}
	}
	return nil
}
