package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/when"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// addScheduleFlags gives `journald transfer` its forms for a later time.
func (o *operatorCommand) addScheduleFlags(c *cobra.Command) {
	var list, cancel bool
	o.at.Direction = when.Future
	c.Flags().Var(&o.at, "at", "schedule it for `WHEN`: 18:00, \"tomorrow 08:00\", 2h or RFC 3339")
	c.Flags().BoolVar(&list, "list", false, "list the scheduled transfers, also of a group or of all")
	c.Flags().BoolVar(&cancel, "cancel", false, "withdraw the running transfer of an external election, or else the scheduled one")
	c.MarkFlagsMutuallyExclusive("at", "list", "cancel", "wait")
	c.MarkFlagsMutuallyExclusive("to", "list", "cancel")

	needsComponent, transfer := c.Args, c.RunE
	c.Args = func(c *cobra.Command, args []string) error {
		if list && len(args) == 0 {
			return nil
		}
		return needsComponent(c, args)
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		switch {
		case list:
			return o.listSchedules(c.Context(), strings.Join(args, ""))
		case cancel:
			return o.OrderWithShortName(c.Context(), args[0], func(name string) error { return o.cancelTransfer(c.Context(), name) })
		case o.at.Text != "":
			o.kind = "schedule"
		case c.Flags().Changed("at"): // an unset variable must not mean now
			return cli.UsageError(errors.New("--at is empty"))
		}
		return transfer(c, args)
	}
}

// scheduleRow is a scheduled transfer.
type scheduleRow struct {
	About string `json:"about"` // GROUP/COMPONENT
	view.Schedule
}

// schedules returns those of a component, of a group, or with "" of all, the next one first.
func (o *operatorCommand) schedules(ctx context.Context, scope string) (found []scheduleRow, err error) {
	group, component, _ := strings.Cut(scope, "/")
	rows, err := (&cli.GroupReader{Remote: o.Remote}).ComponentRows(ctx, group, component)
	for i := range rows {
		if r := &rows[i]; r.Schedule != nil {
			found = append(found, scheduleRow{About: r.Group + "/" + r.Component, Schedule: *r.Schedule})
		}
	}
	slices.SortStableFunc(found, func(a, b scheduleRow) int { return a.At.Compare(b.At) })
	return found, err
}

func (o *operatorCommand) listSchedules(ctx context.Context, scope string) error {
	out, err := cli.NewPrinter(o.Out, o.format)
	if err != nil {
		return err
	}
	rows, err := o.schedules(ctx, scope)
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		fmt.Fprintln(o.Err, "No transfer is scheduled.")
	}
	about := func(r *scheduleRow) string { return r.About }
	return out.Print(cli.NewListing(rows, []cli.Column[scheduleRow]{
		{Header: "ABOUT", Cell: about},
		{Header: "AT", Cell: func(r *scheduleRow) string { return r.At.Format(time.RFC3339) }},
		{Header: "FROM", Cell: func(r *scheduleRow) string { return r.From }},
		{Header: "TO", Cell: func(r *scheduleRow) string { return cli.OrDash(r.To) }},
		{Header: "ACTOR", Cell: func(r *scheduleRow) string { return r.Actor }},
		{Header: "REASON", Cell: func(r *scheduleRow) string { return r.Reason }},
		{Header: "FORCE", Wide: true, Cell: func(r *scheduleRow) string { return cli.YesNo(r.Force) }},
		{Header: "SEQUENCE", Wide: true, Cell: func(r *scheduleRow) string { return strconv.FormatUint(r.Sequence, 10) }},
	}, about))
}

// cancelTransfer rejects the record of a component's transfer. One that is under way comes before a schedule.
func (o *operatorCommand) cancelTransfer(ctx context.Context, name string) error {
	group, component, err := cli.ParseComponent(name)
	if err != nil {
		return err
	}
	rows, err := (&cli.GroupReader{Remote: o.Remote}).ComponentRows(ctx, group, component)
	if err != nil {
		return err
	}
	var row api.ComponentRow
	if len(rows) > 0 {
		row = rows[0]
	}
	sequence := row.Transfer
	switch {
	case sequence != 0 && row.Schedule != nil:
		fmt.Fprintf(o.Err, "The transfer at %s stays scheduled; a second --cancel cancels it.\n", row.Schedule.At.Format(time.RFC3339))
	case sequence != 0:
	case row.Schedule != nil:
		sequence = row.Schedule.Sequence
	case row.Yield != nil:
		return cli.NegativeAnswer(fmt.Errorf("no transfer of %s is scheduled, and the order of record %d to step down can't be withdrawn",
			name, row.Yield.Sequence))
	default:
		return cli.NegativeAnswer(fmt.Errorf("no transfer of %s is scheduled; `journald transfer --list` shows all", name))
	}
	o.kind, o.reason = "reject", cmp.Or(o.reason, "canceled")
	return o.submit(ctx, fmt.Sprintf("/v1/approvals/%d/reject", sequence), name, func([]byte) (journal.Event, error) {
		answer := api.ApprovalRequest{ID: o.id, Actor: o.actor, Reason: o.reason}
		return answer.Event(sequence, &journal.Event{Group: group, Component: component}, false), nil
	})
}
