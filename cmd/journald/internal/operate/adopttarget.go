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
	compared, err := a.DiffRows(ctx, a.group)
	if err != nil {
		return err
	}
	failing, err := a.failingWrites(compared)
	if err != nil {
		return err
	}
	if len(failing) == 0 {
		fmt.Fprintf(a.Err, "Nothing was stored: the target %s has refused no write.\n", a.target)
		return nil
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
			a.printLifted(failing)
			return nil
		case time.Now().After(deadline):
			return &cli.ExitError{Code: cli.ExitTimeout, Err: fmt.Errorf(
				"the order is stored, but %s still fails; remove the cause, and run the command again: %s",
				rows[i].name(), cli.Printable(rows[i].Error))}
		}
	}
}

// failingWrites returns the rows for which an order may not be in vain. They include those of
// a backend that can't be reached, which may hide a refusal. The write checks for participants again.
func (a *adoptCommand) failingWrites(rows []api.DiffRow) ([]api.DiffRow, error) {
	rows = slices.DeleteFunc(rows, func(r api.DiffRow) bool { return r.Target != a.target || r.Kind == api.BuiltIn || r.Guarded })
	isWithheld := slices.ContainsFunc(rows, func(r api.DiffRow) bool { return r.Reason == compare.NotKnown })
	rows = slices.DeleteFunc(rows, func(r api.DiffRow) bool { return r.State == compare.Observed })
	switch {
	case len(rows) == 0 && isWithheld:
		return nil, cli.NegativeAnswer(fmt.Errorf(
			"nothing was stored: since the restore, journald does not write %s until it knows a leader of %s again", a.target, a.group))
	case len(rows) == 0:
		return nil, cli.NegativeAnswer(fmt.Errorf(
			"journald writes no component of %s to a target %q; see `journald get targets`", a.group, a.target))
	}
	for _, r := range rows {
		if r.Actual != nil && len(r.Actual.Participants) > 0 {
			return nil, &cli.ExitError{Code: cli.ExitConflict, Err: fmt.Errorf(
				"nothing was stored: another election is under way where %s/%s is to be published; first stop its participants: %s",
				r.Group, r.Component, cli.Printable(strings.Join(r.Actual.Participants, ", ")))}
		}
	}
	return slices.DeleteFunc(rows, func(r api.DiffRow) bool { return r.Push == nil || r.Push.State == view.InSync || r.Push.Error == "" }), nil
}

// printLifted names the components whose writes had failed before the order.
func (a *adoptCommand) printLifted(failing []api.DiffRow) {
	for _, r := range failing {
		format := "The target %s no longer fails for %s/%s.\n"
		if r.Push.ErrorIsPermanent {
			format = "Lifted the refusal of the target %s for %s/%s.\n"
		}
		fmt.Fprintf(a.Err, format, a.target, r.Group, r.Component)
	}
}
