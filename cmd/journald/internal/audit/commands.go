// Package audit has the commands that `journald help` lists under "History and
// audit". They read, verify, export and restore a whole journal.
package audit

import (
	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// Commands returns the commands of this group.
func Commands(r *cli.Remote) []*cobra.Command {
	return []*cobra.Command{
		newReport(r),
		newReplay(r),
		newVerify(r),
		newWhatif(r),
		newCheckpoint(r),
		newProof(r),
		newExport(r),
		newImport(r.Process),
		newRestore(r.Process),
		newPromote(r.Process),
		newAcceptLoss(r.Process),
	}
}
