package main

import "github.com/spf13/cobra"

// queryCommands returns the commands of this group.
func queryCommands(r *remote) []*cobra.Command {
	return []*cobra.Command{
		newPublish(r),
		newGet(r),
		newDescribe(r),
		newHistory(r),
		newWhy(r),
		newDiff(r),
		newCheck(r),
		newStatus(r),
		newWait(r),
	}
}
