// Package setup has the commands that `journald help` lists under "Other".
// They prepare configurations, credentials and the rights in other systems.
package setup

import (
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// Commands returns the commands of this group.
func Commands(r *cli.Remote) []*cobra.Command {
	return []*cobra.Command{
		newConfig(r.Process, r),
		newObserve(r.Process),
		newToken(r.Process),
		newAuth(r),
		newNATS(r.Process),
		newNotify(r.Process),
		newMan(),
		newProbe(),
	}
}
