package operate

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
)

// addHostFlag adds --host, which takes the place of a command's arguments.
func addHostFlag(c *cobra.Command, host *string) {
	c.Flags().StringVar(host, "host", "", "all candidates on the machine `NAME`, in all groups")
	withoutHost := c.Args
	c.Args = func(c *cobra.Command, args []string) error {
		if *host == "" {
			return withoutHost(c, args)
		} else if len(args) > 0 {
			return errors.New("--host takes the place of the arguments")
		}
		return nil
	}
}

// addIncludeHost gives the command include the flag that undoes the drain of a host.
func (o *operatorCommand) addIncludeHost(c *cobra.Command) *cobra.Command {
	var host string
	addHostFlag(c, &host)
	includeOne := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if host == "" {
			return includeOne(c, args)
		}
		return (&drainCommand{operatorCommand: *o, host: host}).drain(c.Context(), "")
	}
	return c
}

// hostOf goes by the name of a candidate that reports no host, which is often HOST or COMPONENT@HOST.
func hostOf(k *api.CandidateRow) string {
	return cmp.Or(k.Host, k.Name[strings.LastIndexByte(k.Name, '@')+1:])
}

func (d *drainCommand) isOnHost(k *api.CandidateRow) bool {
	if d.kind == "include" && k.ExcludedOn != "" {
		return strings.EqualFold(k.ExcludedOn, d.host)
	}
	return d.host != "" && strings.EqualFold(hostOf(k), d.host)
}

func (d *drainCommand) includeGroup(ctx context.Context, g *api.GroupRow) {
	for i := range g.Candidates {
		if k := &g.Candidates[i]; k.Excluded {
			d.order(ctx, "include", g.Name, k.Name)
		}
	}
}
