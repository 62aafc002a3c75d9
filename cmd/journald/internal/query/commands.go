// Package query has the commands that `journald help` lists under "Query and
// publish". They ask who leads and why, and submit events.
package query

import (
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// Commands returns the commands of this group.
func Commands(r *cli.Remote) []*cobra.Command {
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
