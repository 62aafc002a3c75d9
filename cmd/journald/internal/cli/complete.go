package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
)

// CompletionTimeout is the maximum time that a shell waits for completions.
const CompletionTimeout = time.Second

// Completion computes the shell's suggestions when the user presses Tab. It
// receives the arguments typed so far and the prefix of the current one.
//
// Most suggestions are names fetched from the server. They are best effort: a
// slow or unreachable server results in no suggestions, never in an error.
type Completion = func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective)

// NoFileCompletion keeps the shell from suggesting files.
const NoFileCompletion = cobra.ShellCompDirectiveNoFileComp

// ComponentNames returns the GROUP/COMPONENT names that start with prefix, and
// the matching bare group names for which includeGroup is true.
func (r *Remote) ComponentNames(
	ctx context.Context, prefix string, includeGroup func(group string) bool,
) []string {
	var names []string
	group, _, hasGroup := strings.Cut(prefix, "/")
	if !hasGroup {
		group = "" // the group's name is still incomplete, so fetch all groups
	}

	for _, g := range r.knownGroups(ctx, group, api.NoCandidates) {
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

// AllGroups and noGroups are the filters for [Remote.ComponentNames].
func AllGroups(string) bool { return true }
func noGroups(string) bool  { return false }

// CompleteComponent completes a single argument GROUP/COMPONENT.
func CompleteComponent(r *Remote) Completion {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, NoFileCompletion
		}
		return r.ComponentNames(ContextOf(c), prefix, noGroups), NoFileCompletion
	}
}

// CompleteFlag completes the values of an existing flag.
func CompleteFlag(c *cobra.Command, flag string, complete Completion) {
	if err := c.RegisterFlagCompletionFunc(flag, complete); err != nil {
		panic(err) // the flag does not exist
	}
}

// GroupNames returns the groups with a prefix, for completion in a shell.
func (r *Remote) GroupNames(ctx context.Context, prefix string) []string {
	var names []string
	for _, g := range r.knownGroups(ctx, AnyGroup, api.NoCandidates) {
		if strings.HasPrefix(g.Name, prefix) {
			names = append(names, g.Name)
		}
	}
	return names
}

// CandidateNames returns the living candidates of a group with a prefix, for
// completion in a shell. If there is a component, it returns only those that
// may lead it.
func (r *Remote) CandidateNames(
	ctx context.Context,
	group, component, prefix string,
	include func(*api.CandidateRow) bool,
) []string {
	var names []string
	for _, g := range r.knownGroups(ctx, group, api.LivingCandidates) {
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
func (r *Remote) knownGroups(ctx context.Context, group, candidates string) []api.GroupRow {
	ctx, cancel := context.WithTimeout(ctx, CompletionTimeout)
	defer cancel()
	g := &GroupReader{Remote: r}
	groups, err := g.Groups(ctx, group, candidates)
	if err != nil {
		return nil
	}
	return groups
}

// ContextOf returns the context of a command. cobra does not set it for some
// completions.
func ContextOf(c *cobra.Command) context.Context {
	if ctx := c.Context(); ctx != nil {
		return ctx
	}
	return c.Root().Context()
}

// CompleteGroupOrComponent completes a single argument GROUP[/COMPONENT].
func CompleteGroupOrComponent(r *Remote) Completion {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, NoFileCompletion
		}
		return r.ComponentNames(ContextOf(c), prefix, AllGroups), NoFileCompletion
	}
}
