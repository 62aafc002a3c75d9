package audit

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/scenario/incident"
	"github.com/leadership-journal/journald/journal"
)

// asScenario implements `journald replay --as-scenario`, which turns a recorded
// incident into a regression test. It prints the events of one group, and their
// outcome, as a scenario file for `journald test`.
//
// The scenario is run before it is printed, so it is known to pass. Anything
// that had to be weakened or left out is reported on standard error.
func (p *replayCommand) asScenario(ctx context.Context) error {
	if group, component, hasComponent := strings.Cut(p.scenario, "/"); hasComponent {
		return cli.UsageError(fmt.Errorf(
			"--as-scenario needs a group: the outcome for %s depends on all of %s", component, group))
	}

	options := incident.Options{Group: p.scenario, Name: p.name}
	var err error
	if options.From, options.To, err = cli.ParseRange(&p.from, &p.to, time.Now()); err != nil {
		return err
	}

	records, err := p.readGroup(ctx, p.scenario)
	if err != nil {
		return err
	}

	// The number of trial runs is not known in advance, so there is no total.
	progress := p.NewProgress("scenario", func() uint64 { return 0 })
	options.Came = progress.Update
	file, err := incident.Write(ctx, records, options)
	progress.Clear()
	if errors.Is(err, incident.ErrInexpressible) {
		return cli.NegativeAnswer(err)
	}
	if err != nil {
		return err
	}

	if file.Weakened > 0 {
		fmt.Fprintf(p.Err,
			"%d of %d expectations are weaker than the journal; comments in the file name them.\n",
			file.Weakened, file.Expectations)
	}

	for _, line := range file.Omitted {
		fmt.Fprintln(p.Err, "Left out: "+line)
	}
	_, err = p.Out.Write(file.Text)
	return err
}

// readGroup returns all records of a group. It includes the takeovers, by which
// a journald instance becomes the active one, since they affect every group.
func (p *replayCommand) readGroup(ctx context.Context, group string) ([]journal.Record, error) {
	var groupRecords []journal.Record
	reader := newOwnPart(p.Source, group)
	progress := p.NewProgress("replay", reader.Last)
	groupPrefix := strings.TrimSuffix(journal.Subjects(group), ">") // without the NATS wildcard
	takeoverSubject := journal.Subject("_", "", "takeover")
	err := reader.Each(ctx, 0, func(records []journal.Record) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		for i := range records {
			subject := records[i].Subject
			if subject == takeoverSubject || strings.HasPrefix(subject, groupPrefix) {
				groupRecords = append(groupRecords, records[i])
			}
		}
		progress.Update(records[len(records)-1].Sequence)
		return nil
	})

	err = p.ExplainExportError(ctx, err, progress.Done)
	if err := progress.Finish(ctx, err, cli.NotResumable); err != nil {
		return nil, err
	}
	progress.Clear()
	return groupRecords, nil
}
