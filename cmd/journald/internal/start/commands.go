// Package start has the commands that `journald help` lists under "Run",
// apart from run itself: the server, the agent, demos and scenarios.
package start

import (
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// Commands returns the commands of this group.
func Commands(r *cli.Remote) []*cobra.Command {
	return []*cobra.Command{
		newServe(r.Process),
		newAgent(r),
		newDemo(r.Process),
		newTest(r.Process),
	}
}
