package setup

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/upgrade"
	"github.com/leadership-journal/journald/internal/nats/storesize"
	"github.com/leadership-journal/journald/view"
)

// checkRunningJournal tells what happens if this program takes the place of a running server. It refuses only on evidence that
// the program would not start, or would harm the journal. All else is a warning, since the change may repair a broken server.
func checkRunningJournal(ctx context.Context, remote *cli.Remote, settings *config.Config) (warnings []string, _ error) {
	servers, err := serversToAsk(remote.Server, settings.Listen)
	if err != nil {
		return nil, err
	}
	running, unanswered := awaitJournal(ctx, servers, remote.Timeout, settings.NATS.Embedded)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if err := cmp.Or(running.checkRules(), running.checkStorage(&settings.NATS)); err != nil {
		return nil, &cli.ExitError{Code: cli.ExitConflict, Err: err}
	}

	if unanswered != nil {
		unchecked := strings.Join(running.unchecked(&settings.NATS), ", ")
		warnings = append(warnings, fmt.Sprintf("not compared with the running journal: %s.\n%v", unchecked, unanswered))
	}
	if warning := running.describeLowerLimit(&settings.NATS); warning != "" {
		warnings = append(warnings, warning)
	}
	if running.rules != 0 && running.rules < view.Rules {
		remote.Server = running.server
		warnings = append(warnings, changesThatApply(ctx, remote, settings)...)
	}
	return warnings, nil
}

func (j *runningJournal) checkRules() error {
	switch {
	case j.rules > view.Rules:
		return fmt.Errorf("the running journal follows %s, and this program knows up to %d, so it would not start: "+
			"keep the version that runs, since a finished upgrade can't be taken back", upgrade.Describe(j.rules), view.Rules)
	case j.rules != 0 && j.rules < upgrade.Oldest:
		return fmt.Errorf("the running journal follows older rules than those of %s. This version would change them at once, without "+
			"waiting for older instances and clients, and with no way back: first run %[2]s with %[1]s on all instances",
			upgrade.Needs(upgrade.Oldest), upgrade.Command)
	}
	return nil
}

func (j *runningJournal) checkStorage(nats *config.NATS) error {
	if !nats.Embedded {
		return nil
	}
	if nats.Replicas < j.copies {
		return fmt.Errorf("replicas can't be lowered from %d to %d, since a cluster can't shrink: "+
			"keep %[1]d, or export the journal and import it into a new installation", j.copies, nats.Replicas)
	}
	return storesize.CheckLimit(int64(nats.MaxStore), int64(nats.MaxBytes), j.bytes, j.maxBytes)
}

// describeLowerLimit returns "" unless the settings are below the journal's present limit.
func (j *runningJournal) describeLowerLimit(nats *config.NATS) string {
	key, limit := "nats.maxBytes", int64(nats.MaxBytes)
	if limit == 0 && j.maxBytes > storesize.MaxJournal(int64(nats.MaxStore)) {
		key, limit = "nats.maxStore", storesize.DefaultJournal(int64(nats.MaxStore))
	}
	switch {
	case limit == 0, limit >= j.maxBytes:
		return ""
	case storesize.CanShrink(j.bytes, limit):
		return fmt.Sprintf("%s lowers the journal's limit from %s to %s.", key, cli.FormatBytes(j.maxBytes), cli.FormatBytes(limit))
	}
	return fmt.Sprintf("%s has no effect, since it leaves too little room beyond the journal's %s.", key, cli.FormatBytes(j.bytes))
}

// unchecked names the checks that apply, and for which no server has told enough.
func (j *runningJournal) unchecked(nats *config.NATS) (names []string) {
	if j.rules == 0 {
		names = append(names, "the rules of this version", "what an upgrade changes")
	}
	if nats.Embedded && j.copies == 0 {
		names = append(names, "nats.replicas")
	}
	if nats.MaxStore != 0 && j.maxBytes == 0 {
		names = append(names, "nats.maxStore")
	}
	return names
}
