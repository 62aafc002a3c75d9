package operate

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api/findings"
)

func newMute(r *cli.Remote) *cobra.Command {
	o := &operatorCommand{Remote: r, kind: "mute"}
	c := o.newMuteCommand("mute GROUP[/COMPONENT] --for DURATION", "Announce maintenance, so that new alerts page nobody", "maintenance",
		"Announce maintenance of a group or a component. An alert that begins during the mute is\n"+
			"recorded, but reaches no receiver, Prometheus rule or exit code. If it is still open when the\n"+
			"mute ends, it is delivered then. Alerts that are open already stay as they are, and so do\n"+
			"TwoHolders, TargetFailing and journald's own faults. Elections and reports are not affected.\n"+
			"A second mute replaces the first, and `journald unmute` cancels it.",
		"  journald mute shop/beat --for 2h --reason \"database upgrade\"\n  journald mute shop --until \"tomorrow 06:00\"")
	o.addUntilFlags(c)
	c.PreRunE = func(*cobra.Command, []string) error {
		if o.duration <= 0 && o.until.Text == "" {
			return cli.UsageError(errors.New("a mute must have an end, so that a failed return still pages; set --for above 0, or --until"))
		}
		return nil
	}
	return c
}

func newUnmute(r *cli.Remote) *cobra.Command {
	o := &operatorCommand{Remote: r, kind: "unmute"}
	return o.newMuteCommand("unmute GROUP[/COMPONENT]", "Cancel a mute", "the maintenance is over",
		"Cancel a mute before its end. The alerts that it has held back are delivered if they are still open.",
		"  journald unmute shop/beat")
}

func (o *operatorCommand) newMuteCommand(use, short, reason, long, example string) *cobra.Command {
	c := o.newCommand(1, use, short, long, example)
	c.ValidArgsFunction = cli.CompleteGroupOrComponent(o.Remote)
	c.RunE = func(c *cobra.Command, args []string) error {
		return o.OrderWithShortName(c.Context(), args[0], func(scope string) error {
			if err := o.run(c.Context(), []string{scope}); err != nil {
				return err
			}
			return o.printMutes(c.Context(), scope)
		})
	}
	o.reason, c.Flags().Lookup("reason").DefValue = reason, reason
	return c
}

// printMutes says what is muted now.
func (o *operatorCommand) printMutes(ctx context.Context, scope string) error {
	group, component, _ := strings.Cut(scope, "/")
	query := url.Values{"group": {group}}
	if component != "" {
		query.Set("component", component)
	}
	var list findings.List
	if err := o.Get(ctx, "/v1/findings?"+query.Encode(), &list); err != nil {
		return fmt.Errorf("the order was accepted, but the present mutes could not be read: %w", err)
	}
	for _, f := range list.Muted {
		if f.Name == findings.Muted {
			fmt.Fprintln(o.Err, cli.Printable(f.About()+" is "+f.Says))
		}
	}
	return nil
}
