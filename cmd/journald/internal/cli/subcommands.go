package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/lib/nearest"
)

// RejectUnknownCommand returns an error for a subcommand that does not exist.
func RejectUnknownCommand(parent *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, c := range parent.Commands() {
		names = append(names, c.Name())
	}
	similar := nearest.Typo(args[0], names)
	if !parent.HasParent() {
		similar = FirstNonEmpty(CommandFor(args[0]), similar)
	}
	return fmt.Errorf("unknown command %q%s", args[0], nearest.Question(similar))
}

// CommandFor suggests a command for a word that users know from other tools. It
// returns "" if there is no suggestion.
func CommandFor(word string) string {
	return map[string]string{
		"members":    "status",
		"health":     "check",
		"alerts":     "check",
		"list":       "get leaders",
		"ls":         "get leaders",
		"show":       "get leaders",
		"leaders":    "get leaders",
		"leader":     "get leaders",
		"groups":     "get groups",
		"candidates": "get candidates",
		"terms":      "history",
		"events":     "get events",
		"log":        "get events",
		"explain":    "why",
		"start":      "serve",
		"server":     "serve",
		"failover":   "transfer",
		"switchover": "transfer",
		"move":       "transfer",
		"backup":     "export",
	}[word]
}

// ShowHelp is the action of a command that only has subcommands.
func ShowHelp(c *cobra.Command, _ []string) error { return c.Help() }
