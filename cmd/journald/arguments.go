package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// explainArguments replaces cobra's errors about the number of arguments, for c
// and all its subcommands. In place of "accepts 1 arg(s), received 0", the user
// sees the name of the missing argument and the command's first example:
//
//	DIRECTORY is missing: journald man ~/.local/share/man/man1
//
// If there are too many arguments, the error quotes the first extra one.
func explainArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		explainArguments(sub)
	}

	validate := c.Args
	// Parent commands, and those with alternative forms, word their own errors.
	hasOwnErrors := c.HasAvailableSubCommands() || strings.Contains(c.Use, " | ")
	if validate == nil || hasOwnErrors {
		return
	}

	required, maxCount := parseArguments(c.Use)
	example, _, _ := strings.Cut(strings.TrimSpace(c.Example), "\n")
	c.Args = func(c *cobra.Command, args []string) error {
		err := validate(c, args)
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

// parseArguments returns the names of the required positional arguments in a
// usage line, and the number of all positional arguments. For example, "can-i
// VERB [GROUP]" requires VERB and takes at most two.
func parseArguments(use string) (required []string, maxCount int) {
	words := strings.Fields(use)[1:]
	for i, word := range words {
		isFlag := strings.HasPrefix(word, "--")
		isFlagValue := i > 0 && strings.HasPrefix(words[i-1], "--")
		if isFlag || isFlagValue {
			continue
		}
		if !strings.HasPrefix(word, "[") {
			required = append(required, strings.TrimSuffix(word, "..."))
		}
		maxCount++
	}
	return required, maxCount
}
