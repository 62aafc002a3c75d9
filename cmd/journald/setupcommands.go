package main

import "github.com/spf13/cobra"

// setupCommands returns the commands of this group.
func setupCommands(r *remote) []*cobra.Command {
	return []*cobra.Command{
		newConfig(r.process),
		newObserve(r.process),
		newToken(r.process),
		newAuth(r),
		newNATS(r.process),
		newNotify(r.process),
		newMan(),
	}
}
