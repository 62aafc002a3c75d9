package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// explainArguments improves the errors of a command and its subcommands about
// arguments. They name the missing argument and show an example, or name the
// first one that is too many.
func explainArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		explainArguments(sub)
	}
	check := c.Args
	if check == nil || c.HasAvailableSubCommands() || strings.Contains(c.Use, " | ") { // the command has its own error message
		return
	}
	required, maxCount := parseArguments(c.Use)
	example, _, _ := strings.Cut(strings.TrimSpace(c.Example), "\n")
	c.Args = func(c *cobra.Command, args []string) error {
		err := check(c, args)
		switch {
		case err == nil:
			return nil
		case len(args) < len(required):
			return fmt.Errorf("%s is missing: %s", required[len(args)], example)
		case len(args) > maxCount:
			return fmt.Errorf("%q is one argument too many", args[maxCount])
		}
		return err
	}
}

// parseArguments returns the required arguments of a usage line, and the
// maximum number of arguments.
func parseArguments(use string) (required []string, maxCount int) {
	words := strings.Fields(use)[1:]
	for i, word := range words {
		switch {
		case strings.HasPrefix(word, "--"), i > 0 && strings.HasPrefix(words[i-1], "--"):
			continue
		case !strings.HasPrefix(word, "["):
			required = append(required, strings.TrimSuffix(word, "..."))
		}
		maxCount++
	}
	return required, maxCount
}
