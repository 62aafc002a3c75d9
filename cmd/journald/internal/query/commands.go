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
		newCheck(r),
		newGet(r),
		newWhy(r),
		newDescribe(r),
		newHistory(r),
		newStatus(r),
		newDiff(r),
		newWait(r),
		newPublish(r),
	}
}
