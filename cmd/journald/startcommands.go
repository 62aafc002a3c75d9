package main

import "github.com/spf13/cobra"

// startCommands returns the commands of this group.
func startCommands(r *remote) []*cobra.Command {
	return []*cobra.Command{
		newServe(r.process),
		newAgent(r),
		newDemo(r.process),
		newTest(r.process),
	}
}
