// Package operate has the commands that `journald help` lists under "Operate":
// an operator's orders, their approval, the members of a cluster, and its upgrade.
package operate

import (
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// Commands returns the commands of this group.
func Commands(r *cli.Remote) []*cobra.Command {
	return []*cobra.Command{
		newTransfer(r),
		newDrain(r),
		newExclude(r),
		newInclude(r),
		newPause(r),
		newResume(r),
		newMute(r),
		newUnmute(r),
		newForget(r),
		newAdopt(r),
		newApprove(r),
		newReject(r),
		newMember(r),
		newFinishUpgrade(r),
	}
}
