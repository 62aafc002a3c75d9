package main

import "github.com/spf13/cobra"

// auditCommands returns the commands of this group.
func auditCommands(r *remote) []*cobra.Command {
	return []*cobra.Command{
		newReport(r),
		newReplay(r),
		newVerify(r),
		newWhatif(r),
		newCheckpoint(r),
		newProof(r),
		newExport(r),
		newImport(r.process),
		newRestore(r.process),
		newPromote(r.process),
		newAcceptLoss(r.process),
	}
}
