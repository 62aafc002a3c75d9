package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
)

// completionTimeout is the maximum time that a shell waits for completions.
const completionTimeout = time.Second

// completion computes the shell's suggestions when the user presses Tab. It
// receives the arguments typed so far and the prefix of the current one.
//
// Most suggestions are names fetched from the server. They are best effort: a
// slow or unreachable server results in no suggestions, never in an error.
type completion = func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective)

const noFileCompletion = cobra.ShellCompDirectiveNoFileComp

// componentNames returns the GROUP/COMPONENT names that start with prefix, and
// the matching bare group names for which includeGroup is true.
func (r *remote) componentNames(
	ctx context.Context, prefix string, includeGroup func(group string) bool,
) []string {
	var names []string
	group, _, hasGroup := strings.Cut(prefix, "/")
	if !hasGroup {
		group = "" // the group's name is still incomplete, so fetch all groups
	}

	for _, g := range r.knownGroups(ctx, group) {
		if includeGroup(g.Name) && strings.HasPrefix(g.Name, prefix) {
			names = append(names, g.Name)
		}
		for _, c := range g.Components {
			if name := g.Name + "/" + c.Component; strings.HasPrefix(name, prefix) {
				names = append(names, name)
			}
		}
	}
	return names
}

// allGroups and noGroups are the filters for [remote.componentNames].
func allGroups(string) bool { return true }
func noGroups(string) bool  { return false }

func completeComponent(r *remote) completion {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, noFileCompletion
		}
		return r.componentNames(contextOf(c), prefix, noGroups), noFileCompletion
	}
}

// completeFlag completes the values of an existing flag.
func completeFlag(c *cobra.Command, flag string, complete completion) {
	if err := c.RegisterFlagCompletionFunc(flag, complete); err != nil {
		panic(err) // the flag does not exist
	}
}

// groupNames returns the groups with a prefix, for completion in a shell.
func (r *remote) groupNames(ctx context.Context, prefix string) []string {
	var names []string
	for _, g := range r.knownGroups(ctx, anyGroup) {
		if strings.HasPrefix(g.Name, prefix) {
			names = append(names, g.Name)
		}
	}
	return names
}

// candidateNames returns the candidates of a group with a prefix, for
// completion in a shell. If there is a component, it returns only those that
// may lead it.
func (r *remote) candidateNames(
	ctx context.Context,
	group, component, prefix string,
	include func(*api.CandidateRow) bool,
) []string {
	var names []string
	for _, g := range r.knownGroups(ctx, group) {
		for i := range g.Candidates {
			k := &g.Candidates[i]
			mayLead := component == "" || slices.Contains(k.Components, component)
			if mayLead && include(k) && strings.HasPrefix(k.Name, prefix) {
				names = append(names, k.Name)
			}
		}
	}
	return names
}

// knownGroups returns all groups from the server, or only the named one. If the
// server does not answer in time, it returns none.
func (r *remote) knownGroups(ctx context.Context, group string) []api.GroupRow {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	g := &groupReader{remote: r}
	groups, err := g.groups(ctx, group)
	if err != nil {
		return nil
	}
	return groups
}

// contextOf returns the context of a command. cobra does not set it for some
// completions.
func contextOf(c *cobra.Command) context.Context {
	if ctx := c.Context(); ctx != nil {
		return ctx
	}
	return c.Root().Context()
}

func completeGroupOrComponent(r *remote) completion {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, noFileCompletion
		}
		return r.componentNames(contextOf(c), prefix, allGroups), noFileCompletion
	}
}
