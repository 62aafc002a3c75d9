package main

import "github.com/spf13/cobra"

// operateCommands returns the commands of this group.
func operateCommands(r *remote) []*cobra.Command {
	return []*cobra.Command{
		newTransfer(r),
		newDrain(r),
		newExclude(r),
		newInclude(r),
		newPause(r),
		newResume(r),
		newForget(r),
		newApprove(r),
		newReject(r),
		newMember(r),
	}
}
