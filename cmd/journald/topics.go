package main

import (
	_ "embed"

	"github.com/spf13/cobra"
)

var (
	//go:embed topics/times.txt
	timesHelp string
	//go:embed topics/output.txt
	outputHelp string
	//go:embed topics/exit-codes.txt
	exitCodesHelp string
	//go:embed topics/scenarios.txt
	scenariosHelp string
)

// helpTopics returns the help that is about no single command.
func helpTopics() []*cobra.Command {
	return []*cobra.Command{
		{Use: "times", Short: "The forms of --at, --from and --to", Long: timesHelp},
		{Use: "output", Short: "Formats of the output, short names, several servers", Long: outputHelp},
		{Use: "exit-codes", Short: "The exit codes that the commands share", Long: exitCodesHelp},
		{Use: "scenarios", Short: "The format of the files of journald test", Long: scenariosHelp},
	}
}
