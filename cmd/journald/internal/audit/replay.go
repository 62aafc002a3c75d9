package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// replayCommand implements `journald replay`, which reconstructs the history of
// leadership from the journal in a single streaming pass:
//
//	source --records--> replay.Timeline --entries--> timelinePrinter
//
// The meaning of a record depends on the state before it, so reading starts at the first
// record. A server has snapshots and can select a group, so it replays a part itself.
type replayCommand struct {
	*cli.Source
	group, component string
	from, to         cli.WhenFlag
	after            uint64 // entries up to this sequence were printed by an earlier run
	format           string
	only             []string
	gaps, summary    bool
	longerThan       time.Duration
	scenario         string // group to write as a scenario
	name             string // name of the scenario

	// Facts that are collected while the journal is read, to explain an empty
	// result.
	hasRecords  bool                  // the journal has records in the range or before it
	otherGroups map[string]bool       // suggestions in case the group is misspelled
	misspelled  *protocol.UnknownName // the server has no record of it
}

func newReplay(r *cli.Remote) *cobra.Command {
	p := &replayCommand{otherGroups: map[string]bool{}}
	c := &cobra.Command{
		Use:   "replay [GROUP[/COMPONENT]]",
		Short: "List past events: terms, gaps without a leader, yields, drift",
		Long: "List the events of a journal or a part of it, with totals for each component.\n\n" +
			"--gaps lists each time in which a leader was wanted and none worked.\n" +
			"A gap begins when the old leader is last known to have worked. The exit\n" +
			"code is 1 if one lasted for more than a second, or else 6 if a time is not known, such as\n" +
			"that from --from to the journal's first record. The time before the first leader is no gap\n" +
			"once that leader has come. Open terms that were not confirmed\n" +
			"are listed apart: the leader was elected, and had not reported its address. Such terms\n" +
			"of less than a second are listed only if you name one component. With -o jsonl, downtime\n" +
			"that was recorded late is missing.\n\n" +
			"--as-scenario writes the events of a group as a scenario for `journald test`. The\n" +
			"scenario is run before it is written. That needs the right to read the whole group.\n\n" +
			"An exported file is checked by its checksums. `journald verify --file` checks the hash\n" +
			"of each record.",
		Example: "  journald replay --gaps --from -24h                was there always a leader?\n" +
			"  journald replay flink-prod/restserver --from -1h  what happened there?\n" +
			"  journald replay flink-prod --only yield,ended,gap \\\n" +
			"      --from 2026-08-01T03:00:00Z --to 2026-08-01T04:00:00Z\n" +
			"  journald replay --file journal.jsonl.gz --summary\n" +
			"  journald replay --as-scenario flink-prod --from -2h --to -1h \\\n" +
			"      --name disk-full > disk-full.yaml",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.CompleteComponent(r),
		RunE: func(c *cobra.Command, args []string) error {
			return p.run(c.Context(), args)
		},
	}

	p.Source = cli.AddSource(c, r)
	f := c.Flags()
	f.SetNormalizeFunc(cli.SinceAndUntil)
	f.StringVar(&p.component, "component", "", "only this component; without a group, in all groups")
	f.Var(&p.from, "from", "since `WHEN`: "+cli.WhenForms+" (default the beginning)")
	f.Var(&p.to, "to", "until `WHEN`, inclusive (default the end)")
	f.Uint64Var(&p.after, "after", 0, "continue an interrupted replay after record `N`")
	f.StringSliceVar(&p.only, "only", nil,
		"only these entries: "+strings.Join(replay.EntryKinds(), ", "))
	f.BoolVar(&p.gaps, "gaps", false, "list the times without a leader; exit with 1 after an outage")
	cli.AddDurationFlag(f, &p.longerThan, "longer-than", 0,
		"leave out gaps that are not longer, such as 1s")
	f.BoolVar(&p.summary, "summary", false, "print only the totals for each component")
	f.StringVar(&p.scenario, "as-scenario", "", "write the events of this `GROUP` as a scenario")
	f.StringVar(&p.name, "name", "incident", "name of the scenario, which must be that of its file")
	f.StringVarP(&p.format, "output", "o", "table", "table, json, jsonl")
	c.MarkFlagsMutuallyExclusive("gaps", "summary", "only", "as-scenario")
	return c
}

func (p *replayCommand) run(ctx context.Context, args []string) error {
	if p.scenario != "" {
		return p.asScenario(ctx)
	}

	o, err := p.options(args)
	if err == nil && len(args) == 1 && p.File == "" {
		err = p.resolveScope(ctx, &o)
	}
	if err != nil {
		return err
	}

	out := &timelinePrinter{command: p, options: o}
	o.Emit, o.Now = out.printFunc(), time.Now()
	summary, timeline, err := p.replay(ctx, o, out)
	if p.misspelled != nil {
		return out.endWith(&replay.Summary{}, p.noRecordError(nearest.Question(p.misspelled.Similar)))
	}
	if err != nil {
		return err
	}

	if !p.gaps && !p.hasRecords && p.to.Text != "" {
		fmt.Fprintln(p.Err, "Note: the journal begins after this range, which is not known.")
		return out.printSummary(summary)
	}
	if !p.isCovered(o.From, summary) {
		return cli.NotKnown(errors.New("the journal has no records of this time, so its leaders are unknown"))
	}

	// If no entry was about a group, a name may be misspelled.
	var nameErr error
	switch {
	case out.entries > out.withoutGroup:
	case timeline == nil && len(summary.Components) == 0:
		nameErr = p.notYetKnownError(ctx, o.To)
	case timeline != nil && !timeline.HasDelisted():
		nameErr = p.unknownNameError(timeline.View())
	}
	if err := out.endWith(summary, nameErr); err != nil {
		return err
	}
	p.NoteBeginning(summary.JournalBegan)
	if err := p.gapsVerdict(summary); err != nil || !p.gaps || p.File != "" || p.to.Text != "" {
		return err
	}
	return p.checkPresent(ctx)
}

// isCovered reports whether the journal has a part of the range.
func (p *replayCommand) isCovered(from replay.Position, s *replay.Summary) bool {
	switch {
	case from.Sequence != 0 && s.Records == 0, from.Time.After(s.To): // it has not reached the range
		return false
	case p.gaps: // "no gaps" would be a false all-clear
		return p.hasRecords && s.From.Before(s.To)
	}
	return true
}

// endWith prints the summary, and returns nameErr. With that error only JSON gets a summary, so that it is well-formed.
func (t *timelinePrinter) endWith(summary *replay.Summary, nameErr error) error {
	if nameErr != nil && t.command.format == "table" {
		return nameErr
	}
	return cmp.Or(t.printSummary(summary), nameErr)
}

// replay prints the entries. timeline is nil if the server has made them.
func (p *replayCommand) replay(
	ctx context.Context, o replay.Options, out *timelinePrinter,
) (summary *replay.Summary, timeline *replay.Timeline, err error) {
	err = errNotServed
	// Only the export tells whether any group has ever had a component.
	if p.File == "" && (o.Group != "" || (o.From != replay.Position{} && o.Component == "")) {
		summary, err = p.askServer(ctx, &o, true)
	}
	if errors.Is(err, errNotServed) {
		timeline = replay.NewTimeline(o)
		summary, err = p.readTimeline(ctx, timeline, o)
	}
	if timeline != nil && cli.IsForbidden(err) {
		timeline = nil
		summary, err = p.askServer(ctx, &o, false)
	}
	if ctx.Err() != nil && err != nil {
		err = errors.Join(err, out.printPartial(timeline))
	}
	return summary, timeline, err
}

// notYetKnownError returns an error if the group or component has come into being only after the range.
func (p *replayCommand) notYetKnownError(ctx context.Context, to replay.Position) error {
	if p.group == "" || p.to.Text == "" {
		return nil
	}
	query := cli.FilterQuery(p.group, p.component, cli.AnyKind)
	query.Set("at", cli.FormatPosition(to))
	problem, ok := errors.AsType[*cli.Problem](p.Get(ctx, "/v1/groups?limit=1&"+query.Encode(), &struct{}{}))
	if !ok || (problem.Status != http.StatusNotFound && p.hasRecords) {
		return nil
	}
	return p.noRecordError("")
}

// resolveScope replaces a short name by that of its component.
func (p *replayCommand) resolveScope(ctx context.Context, o *replay.Options) error {
	name, err := p.ResolveName(ctx, strings.TrimSuffix(p.group+"/"+p.component, "/"))
	p.group, p.component, _ = strings.Cut(name, "/")
	o.Group, o.Component = p.group, p.component
	return err
}

// checkPresent fails if the server knows of a problem that the journal can't show yet:
// a blind observer, a leader that was not seen to renew, or a lease that has just expired.
func (p *replayCommand) checkPresent(ctx context.Context) error {
	g := &cli.GroupReader{Remote: p.Remote}
	isUnknown := p.group == "" && g.WarnOfBlindObservers(ctx)
	rows, _ := g.ComponentRows(ctx, p.group, p.component) // an auditor may lack the right to read them
	for i := range rows {
		switch r := &rows[i]; {
		case !r.UnobservedSince.IsZero():
			fmt.Fprintf(p.Err, "The leader of %s/%s is not known at present.\n", r.Group, r.Component)
			isUnknown = true
		case r.LeaseExpired && r.LeaderlessSince.IsZero():
			fmt.Fprintf(p.Err, "The lease of %s has just expired, so %s/%s is in a gap that is not listed yet.\n",
				cli.Printable(r.Candidate), r.Group, r.Component)
			isUnknown = true
		}
	}
	if isUnknown {
		return &cli.ExitError{Code: cli.ExitUnknown, Err: cli.ErrReported}
	}
	return nil
}

// handoverWithin is the longest gap that is no outage, unless --longer-than
// names another limit.
const handoverWithin = time.Second

// gapsVerdict returns the error that sets the exit code of --gaps.
func (p *replayCommand) gapsVerdict(s *replay.Summary) (err error) {
	if !p.gaps {
		return nil
	}
	if !s.JournalBegan.IsZero() {
		err = cli.NotKnown(cli.ErrReported)
	}
	for i := range s.Components {
		switch c := &s.Components[i]; {
		case time.Duration(c.LongestGap) > cmp.Or(p.longerThan, handoverWithin):
			return cli.NegativeAnswer(cli.ErrReported)
		case c.Unobserved > 0:
			err = &cli.ExitError{Code: cli.ExitUnknown, Err: cli.ErrReported}
		}
	}
	return err
}

// unknownNameError returns an error if the journal has no record of the group
// or component, which is probably misspelled.
func (p *replayCommand) unknownNameError(v *view.View) error {
	var components []string
	for _, g := range v.Groups() {
		if p.group == "" || p.group == g.Name {
			components = slices.AppendSeq(components, maps.Keys(g.Components))
		}
	}

	slices.Sort(components)
	hint := nearest.Hint(p.component, components)
	switch {
	case p.group != "" && v.Group(p.group) == nil:
		hint = nearest.Hint(p.group, slices.Sorted(maps.Keys(p.otherGroups)))
	case p.component == "" || slices.Contains(components, p.component):
		return nil
	}
	return p.noRecordError(hint)
}

func (p *replayCommand) noRecordError(hint string) error {
	upTo := ""
	if p.to.Text != "" {
		upTo = " up to " + p.to.Text
	}
	return cli.NegativeAnswer(fmt.Errorf(
		"the journal has no record of %s%s; `journald replay --summary` lists all names%s",
		strings.Trim(p.group+"/"+p.component, "/"), upTo, hint))
}

func (p *replayCommand) options(args []string) (o replay.Options, err error) {
	if err := cli.CheckFormat(p.format, cli.StreamFormats()...); err != nil {
		return o, err
	}

	for _, word := range p.only {
		if !slices.Contains(replay.EntryKinds(), word) {
			return o, cli.UsageError(fmt.Errorf("--only %s is not one of %s",
				word, strings.Join(replay.EntryKinds(), ", ")))
		}
	}

	if len(args) == 1 {
		group, component, _ := strings.Cut(args[0], "/")
		if component != "" && p.component != "" && component != p.component {
			return o, cli.UsageError(fmt.Errorf("%s and --component %s are different components",
				args[0], p.component))
		}
		p.group = group
		p.component = cli.FirstNonEmpty(component, p.component)
	}

	o = replay.Options{Group: p.group, Component: p.component, Kinds: p.only, LongerThan: p.longerThan}
	if p.gaps {
		o.Kinds = []string{replay.Gap, replay.Unobserved}
	}
	o.Hindsight = (p.gaps || p.summary) && p.isWholeRange()
	if p.after > 0 && p.isWholeRange() {
		return o, cli.UsageError(errors.New(
			"--after continues a list of entries; this output is for the whole range"))
	}
	o.From, o.To, err = cli.ParseRange(&p.from, &p.to, time.Now())
	return o, err
}

// isWholeRange reports whether the output only makes sense for the whole range,
// as totals or a JSON document do. Such output can't be resumed with --after.
func (p *replayCommand) isWholeRange() bool {
	return p.summary || p.format == "json" || p.gaps && p.format == "table"
}

// readTimeline reads the journal up to --to. Without it, the range of a journal
// that is still being written ends now.
func (p *replayCommand) readTimeline(
	ctx context.Context, timeline *replay.Timeline, o replay.Options,
) (*replay.Summary, error) {
	reader := p.Reader()
	progress := p.NewProgress("replay", reader.Last)
	knownUntil := time.Now()
	err := reader.EachFast(ctx, 0, func(records []journal.Record) error {
		for i := range records {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err := timeline.Add(&records[i]); err != nil {
				return err
			}
			p.hasRecords = true
			if g := records[i].Event.Group; p.group != "" && g != p.group {
				p.otherGroups[g] = true
			}
			progress.Advance(records[i].Sequence)
		}
		progress.Print()
		return nil
	})

	rangeEnded := errors.Is(err, replay.ErrRangeEnded)
	if rangeEnded {
		err = nil
	}

	err = p.ExplainExportError(ctx, err, progress.Done)
	if err := progress.Finish(ctx, err, p.resumeCommand(o, progress.Done)); err != nil {
		return nil, err
	}
	progress.Clear()

	// Gaps and terms that are still open count up to the end. A server's
	// journal is known up to the time of the request. A file that states no
	// such time ends with its last record, which the zero time stands for.
	if p.File != "" && !rangeEnded {
		knownUntil = reader.End().Until()
	}
	return timeline.End(replay.EndOfLive(o.To, rangeEnded, knownUntil))
}

// resumeCommand returns the command with which the user can continue after a
// record. For a summary it repeats the whole command. Relative times become
// absolute, so that the range stays the same.
func (p *replayCommand) resumeCommand(o replay.Options, done uint64) string {
	var operands, args []string
	add := func(flag, value string) {
		if value != "" {
			args = append(args, flag, value)
		}
	}
	if p.group != "" {
		operands = append(operands, strings.TrimSuffix(p.group+"/"+p.component, "/"))
	} else {
		add("--component", p.component)
	}

	if p.File != "" {
		add("--file", p.File)
	} else {
		add("--server", p.Server)
	}

	add("--from", cli.FormatPosition(o.From))
	add("--to", cli.FormatPosition(o.To))
	add("--only", strings.Join(p.only, ","))
	if p.longerThan != 0 {
		add("--longer-than", p.longerThan.String())
	}
	if p.gaps {
		args = append(args, "--gaps")
	}
	if p.summary {
		args = append(args, "--summary")
	}
	if after := max(done, p.after); after > 0 && !p.isWholeRange() {
		add("--after", strconv.FormatUint(after, 10))
	}
	return shell.Command("journald replay "+shell.Join(append(args, "-o", p.format)...), operands...)
}
