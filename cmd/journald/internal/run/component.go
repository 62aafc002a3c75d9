package run

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/view"
)

func (o *runCommand) newInstances() (instances []*cli.Remote) {
	for server := range strings.SplitSeq(o.Server, ",") {
		instances = append(instances, &cli.Remote{
			Process: o.Process, Server: strings.TrimSpace(server), Timeout: time.Second,
			TokenFile: o.TokenFile, CAFile: o.CAFile, CertFile: o.CertFile, KeyFile: o.KeyFile,
		})
	}
	return instances
}

// readComponent asks the instances of journald in turn, until one answers.
func (o *runCommand) readComponent(ctx context.Context) (c *api.Component, err error) {
	for _, instance := range o.instances {
		c = new(api.Component)
		if err = instance.Get(ctx, cli.ComponentPath(o.group, o.component), c); err == nil {
			break
		}
	}
	return c, err
}

// warnIfLast tells the user who has stopped the last candidate of a service that this will page, and how to avoid that.
func (o *runCommand) warnIfLast(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	for goesOn := true; goesOn; goesOn = sleep.For(ctx, 50*time.Millisecond) {
		c, err := o.readComponent(ctx)
		if err != nil {
			o.logger.Debug("journald has not told whether another candidate is left", "error", err)
			return
		}
		joined := slices.DeleteFunc(c.Candidates, func(k api.CandidateRow) bool { return !k.Joined })
		if len(joined) == 1 && joined[0].Name == o.name {
			continue // that instance has yet to apply the leave
		}
		if subject := o.group + "/" + o.component; len(joined) == 0 && c.Availability == view.Down && c.Mute == nil {
			o.logger.Warn("no candidate is left, so this will page unless one returns", "component", subject,
				"advice", "run `"+shell.Command("journald forget", subject)+"` if it is retired, "+
					"`journald mute` for a planned stop, or a one-off command with --wait 10m")
		}
		return
	}
}
