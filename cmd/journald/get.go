package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/view"
)

// getCommand implements `journald get`, which lists resources in the manner of
// kubectl. All but the events have a list method that
// fetches their state, now or as of --at, and returns it as a [listing]. With
// --watch that method is called again after each new record. Events are
// streamed instead; see [getCommand.printEvents].
type getCommand struct {
	groupReader
	format    string
	noHeaders bool
	follow    bool     // --watch
	from      whenFlag // events and terms only
	to        whenFlag // events only
	kind      string   // events only
	limit     int      // maximum number of events or terms; 0 means no limit
}

func resourceNames() []string {
	return []string{"leaders", "groups", "candidates", "targets", "terms", "events"}
}

func newGet(r *remote) *cobra.Command {
	g := &getCommand{groupReader: groupReader{remote: r}}
	c := &cobra.Command{
		Use:                   "get RESOURCE [GROUP[/COMPONENT]]",
		DisableFlagsInUseLine: true,
		Short:                 "List leaders, groups, candidates, targets, terms or events",
		Example: "  journald get leaders\n  journald get leaders flink-prod -o wide -w\n" +
			"  journald get leaders --at 2026-08-01T03:12:00Z\n" +
			"  journald get terms flink-prod/restserver\n" +
			"  journald get events flink-prod --from -15m -o jsonl",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: completeGet(r),
	}
	from := addSource(c, r)
	c.RunE = func(c *cobra.Command, args []string) error {
		return from.answer(c.Context(), &g.at, func() error { return g.runNamed(c.Context(), args[0], strings.Join(args[1:], "")) })
	}

	c.Flags().SetNormalizeFunc(sinceAndUntil)
	addOutputFlag(c, &g.format)
	addNoHeadersFlag(c, &g.noHeaders)
	c.Flags().BoolVarP(&g.follow, "watch", "w", false,
		"continue with changes until interrupted; events end at --to or --limit")
	addAtFlag(c, &g.at)
	c.Flags().BoolVar(&g.ended, "ended", false, "leaders: also the elections that have ended")
	c.Flags().Var(&g.from, "from", "events, terms: since `WHEN`: "+whenForms)
	c.Flags().Var(&g.to, "to", "events: until `WHEN`, inclusive")
	c.Flags().StringVar(&g.kind, "kind", "", "events: only this `KIND`")
	c.Flags().IntVar(&g.limit, "limit", 0,
		"maximum number of events, or of terms for each component (default all)")
	c.MarkFlagsMutuallyExclusive("file", "watch")
	return c
}

// runNamed is run for names as people type them: a resource in the singular, and the end of a component's name.
func (g *getCommand) runNamed(ctx context.Context, resource, name string) error {
	if slices.Contains(resourceNames(), resource+"s") {
		resource += "s"
	}
	if resource == "groups" || resource == "events" {
		return g.run(ctx, resource, name)
	}
	return g.withShortName(ctx, name, func(name string) error { return g.run(ctx, resource, name) })
}

func (g *getCommand) run(ctx context.Context, resource, name string) error {
	out, err := newPrinter(g.out, g.format)
	if err != nil {
		return err
	}
	out.noHeaders, g.mayChangeServer = g.noHeaders, g.follow

	group, component, _ := strings.Cut(name, "/")
	if err := g.checkFlags(resource, group, component); err != nil {
		return usageError(err)
	}
	if resource == "events" {
		if g.at.isSet() {
			// For events, --at is another way to write --to.
			g.to = g.at.whenFlag
		}
		if name, err = g.resolveName(ctx, name); err != nil {
			return err
		}
		group, component, _ = strings.Cut(name, "/")
		return g.printEvents(ctx, out, group, component)
	}

	lists := map[string]func(context.Context, string, string) (*listing, error){
		"leaders":    g.listLeaders,
		"groups":     g.listGroups,
		"candidates": g.listCandidates,
		"targets":    g.listTargets,
		"terms":      g.listTerms,
	}
	list, known := lists[resource]
	if !known {
		similar := nearest.Typo(resource, resourceNames())
		if command := commandFor(resource); similar == "" && command != "" {
			similar = "journald " + command
		}
		return usageError(fmt.Errorf("%q is not one of %s%s",
			resource, strings.Join(resourceNames(), ", "), nearest.Question(similar)))
	}

	g.ended = g.ended || resource == "terms" || resource == "targets"
	l, err := list(ctx, group, component)
	if err != nil {
		return err
	}
	if resource == "leaders" && !g.at.isSet() && !strings.Contains(name, "/") && g.warnOfBlindObservers(ctx) {
		l.emptyText = "No component is known."
	}
	if g.follow {
		out.streaming = true
		l.addTime(time.Now())
	}

	if err := out.print(l); err != nil {
		return err
	}
	if g.follow {
		return g.watch(ctx, out, group, l, func() (*listing, error) {
			return list(ctx, group, component)
		})
	}
	if g.at.isSet() {
		l.emptyText = fmt.Sprintf("There were no %s at that time.", resource)
	}
	if len(l.rows) == 0 {
		fmt.Fprintln(g.err, l.emptyText)
	}
	return nil
}

// checkFlags returns an error for flags that exclude each other, or that have
// no meaning for the resource.
func (g *getCommand) checkFlags(resource, group, component string) error {
	switch {
	case g.limit < 0:
		return fmt.Errorf("--limit %d is negative; leave it out to list all", g.limit)
	case g.at.isSet() && g.follow:
		return errors.New("--at and --watch exclude each other: the past does not change")
	case g.at.isSet() && g.to.text != "":
		return errors.New("--at and --to both set the last event; use one of them")
	case resource != "events" && (g.to.text+g.kind != "" || (g.from.text != "" && resource != "terms")):
		return fmt.Errorf("--from, --to and --kind are for events; use --at for %s", resource)
	case resource == "groups" && component != "":
		return fmt.Errorf(
			"groups have no component in their name; `journald get leaders %s/%s` shows the component",
			group, component)
	}
	return nil
}

func (g *getCommand) listLeaders(ctx context.Context, group, component string) (*listing, error) {
	rows, err := g.componentRows(ctx, group, component)
	if err != nil {
		return nil, err
	}
	leaders := make([]leaderRow, len(rows))
	for i, r := range rows {
		leaders[i] = leaderRow{About: r.Group + "/" + r.Component, State: r.DisplayState(), ComponentRow: r}
	}
	l := newListing(leaders, g.leaderColumns(g.at.now()), func(r *leaderRow) string { return r.About })
	// Scripts and watches need columns that don't depend on the rows.
	if g.format == "table" && !g.noHeaders && !g.follow && slices.ContainsFunc(leaders, isLock) {
		narrowLeaders(l)
	}
	l.emptyText = "There is no component yet. " +
		"`journald publish grant GROUP/COMPONENT candidate=... session=...` creates one."
	return l, nil
}

// leaderRow is a component in `get leaders`. About, Group and State have the
// same meaning in `history` and `describe`.
type leaderRow struct {
	About string `json:"about"` // GROUP/COMPONENT
	State string `json:"state"`
	api.ComponentRow
}

func (g *getCommand) leaderColumns(now time.Time) []column[leaderRow] {
	return []column[leaderRow]{
		{header: "COMPONENT", cell: func(r *leaderRow) string { return r.About }},
		{header: "STATE", minWidth: 9, cell: func(r *leaderRow) string { return r.State }},
		{header: "HOLDER", minWidth: 12, cell: func(r *leaderRow) string {
			return orDash(holderText(&r.ComponentRow))
		}},
		{header: "ADDRESS", minWidth: 24, cell: func(r *leaderRow) string {
			return orDash(addressText(&r.ComponentRow))
		}},
		{header: "EPOCH", minWidth: 6, cell: func(r *leaderRow) string { return epochText(r.Epoch) }},
		{header: "AGE", minWidth: 6, timeDependent: true, cell: func(r *leaderRow) string {
			return formatAge(r.Since, now)
		}},
		{header: "ALERTS", minWidth: 17, cell: func(r *leaderRow) string {
			if r.Unheard && len(r.Alerts) == 0 {
				return "(last heard " + words.Time(r.LastHeard) + ")"
			}
			return orDash(alertText(r.Alerts, g.format == "wide"))
		}},
		{header: "SESSION", wide: true, cell: func(r *leaderRow) string { return orDash(r.Session) }},
		{header: "READY", wide: true, cell: func(r *leaderRow) string { return orDash(r.Ready) }},
		{header: "TARGETS", wide: true, cell: func(r *leaderRow) string {
			return orDash(targetText(r.Targets))
		}},
		{header: "YIELD", wide: true, cell: func(r *leaderRow) string {
			return orDash(yieldText(&r.ComponentRow))
		}},
	}
}

// holderText returns the name of the leader. If the leader is known only from
// an object that journald observes, the name is taken from there.
func holderText(r *api.ComponentRow) string {
	if t := r.ObservedTarget(); t != nil {
		return firstNonEmpty(t.Leader.Candidate, t.Leader.Address)
	}
	if r.LastHolder != "" {
		return "(was " + r.LastHolder + ")"
	}
	return r.Candidate
}

// addressText returns the address of the leader that clients see.
func addressText(r *api.ComponentRow) string {
	if t := r.ObservedTarget(); t != nil {
		return t.Leader.Address
	}
	if r.Leader != nil {
		return r.Leader.Address
	}
	return ""
}

// alertText returns the names of alerts, optionally with their reasons.
func alertText(alerts []view.Alert, withReasons bool) string {
	var parts []string
	for _, a := range alerts {
		if withReasons {
			parts = append(parts, a.String())
		} else {
			parts = append(parts, a.Name)
		}
	}
	if withReasons {
		return strings.Join(parts, "; ")
	}
	return strings.Join(parts, ",")
}

// yieldText returns the state of an order to yield.
func yieldText(r *api.ComponentRow) string {
	switch {
	case r.Released:
		return "released"
	case r.Yield != nil:
		return strings.TrimSpace("to " + r.Yield.To)
	}
	return ""
}

func targetText(targets []api.TargetState) string {
	var states []string
	for _, t := range targets {
		states = append(states, t.Name+"="+t.State)
	}
	return strings.Join(states, ",")
}

func (g *getCommand) listGroups(ctx context.Context, group, _ string) (*listing, error) {
	groups, err := g.groups(ctx, group)
	if err != nil {
		return nil, err
	}
	l := newListing(groups, groupColumns(), func(r *api.GroupRow) string { return r.Name })
	l.emptyText = "There is no group yet. The first event creates one."
	return l, nil
}

func groupColumns() []column[api.GroupRow] {
	return []column[api.GroupRow]{
		{header: "GROUP", cell: func(r *api.GroupRow) string { return r.Name }},
		{header: "COMPONENTS", cell: func(r *api.GroupRow) string {
			return strconv.Itoa(len(r.Components))
		}},
		{header: "CONFIRMED", cell: func(r *api.GroupRow) string {
			return strconv.Itoa(countConfirmed(r))
		}},
		{header: "CANDIDATES", cell: func(r *api.GroupRow) string {
			return strconv.Itoa(len(r.Candidates))
		}},
		{header: "PAUSED", cell: func(r *api.GroupRow) string { return yesNo(r.Paused) }},
		{header: "ALERTS", cell: func(r *api.GroupRow) string { return strconv.Itoa(countAlerts(r)) }},
		{header: "VERSION", wide: true, cell: func(r *api.GroupRow) string {
			return strconv.FormatUint(r.Version, 10)
		}},
	}
}

// countConfirmed returns the number of components with a confirmed leader.
func countConfirmed(r *api.GroupRow) int {
	n := 0
	for _, c := range r.Components {
		if c.DisplayState() == "confirmed" {
			n++
		}
	}
	return n
}

// countAlerts returns the number of alerts of a group and its components.
func countAlerts(r *api.GroupRow) int {
	n := len(r.Alerts)
	for _, c := range r.Components {
		n += len(c.Alerts)
	}
	return n
}

func (g *getCommand) listCandidates(ctx context.Context, group, component string) (*listing, error) {
	groups, err := g.groups(ctx, group)
	if err != nil {
		return nil, err
	}

	var rows []api.CandidateRow
	for _, groupRow := range groups {
		for _, k := range groupRow.Candidates {
			takesPart := slices.Contains(k.Components, component) ||
				slices.Contains(k.LedComponents, component)
			if component == "" || takesPart {
				rows = append(rows, k)
			}
		}
	}

	if component != "" && len(rows) == 0 {
		// For an unknown component this returns an error instead of an
		// empty list.
		if _, err := g.componentRows(ctx, group, component); err != nil {
			return nil, err
		}
	}

	l := newListing(rows, candidateColumns(), func(k *api.CandidateRow) string {
		return k.Group + "/" + k.Name
	})
	l.emptyText = "No candidate has joined."
	return l, nil
}

func candidateColumns() []column[api.CandidateRow] {
	return []column[api.CandidateRow]{
		{header: "GROUP", cell: func(k *api.CandidateRow) string { return k.Group }},
		{header: "CANDIDATE", cell: func(k *api.CandidateRow) string { return k.Name }},
		{header: "JOINED", cell: func(k *api.CandidateRow) string { return yesNo(k.Joined) }},
		{header: "HEALTH", cell: (*api.CandidateRow).HealthSummary},
		{header: "LEADS", cell: func(k *api.CandidateRow) string {
			return orDash(strings.Join(k.LedComponents, ","))
		}},
		{header: "COMPONENTS", cell: func(k *api.CandidateRow) string {
			return orDash(strings.Join(k.Components, ","))
		}},
		{header: "REMARKS", cell: func(k *api.CandidateRow) string {
			return orDash(strings.Join(k.Remarks(), "; "))
		}},
		{header: "LAST RUN", wide: true, cell: func(k *api.CandidateRow) string {
			return lastRunText(k.LastHealthRun)
		}},
		{header: "PRIORITY", wide: true, cell: func(k *api.CandidateRow) string {
			return strconv.Itoa(k.Priority)
		}},
		{header: "INCARNATION", wide: true, cell: func(k *api.CandidateRow) string {
			return orDash(k.Incarnation)
		}},
		{header: "ADDRESS", wide: true, cell: func(k *api.CandidateRow) string {
			return orDash(k.Address)
		}},
	}
}

// lastRunText returns the time of the last report about a health check. It does
// not return an age, because the row of a watched list would then change all
// the time.
func lastRunText(at time.Time) string {
	if at.IsZero() {
		return "never"
	}
	return at.UTC().Format(time.RFC3339)
}

func completeGet(r *remote) completion {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		switch len(args) {
		case 0:
			return resourceNames(), noFileCompletion
		case 1:
			return r.componentNames(contextOf(c), prefix, allGroups), noFileCompletion
		}
		return nil, noFileCompletion
	}
}
