package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/source"
	"github.com/leadership-journal/journald/replay/verify"
	"github.com/leadership-journal/journald/view"
)

const memory = "memory" // the name and the kind of the target

// Walkthrough plays the story of docs/guides/walkthrough.md. Its target is in
// memory: the built-in bucket has no watch that would notice an erased entry.
func Walkthrough(ctx context.Context, out io.Writer) (err error) {
	w, err := startWalkthrough(ctx, out)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.journal.close()) }()

	w.printText("A real journald runs in this process, and the demo plays two services. " +
		"The target is an object in memory, in place of a ConfigMap or a znode.")
	for _, step := range []func(context.Context) error{w.publish, w.publishLate, w.erase, w.failCheck, w.handOver, w.audit} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	w.printEnd("The same with Kubernetes and ZooKeeper: docs/guides/walkthrough.md.")
	return nil
}

type walkthrough struct {
	stepPrinter
	journal *localJournal
	target  sim.Target
	watches chan func(projector.Observation) error // has the projector's watch of the target
}

func startWalkthrough(ctx context.Context, out io.Writer) (w *walkthrough, err error) {
	w = &walkthrough{stepPrinter: stepPrinter{out: out}, watches: make(chan func(projector.Observation) error, 1)}
	w.target.Watched = func(report func(projector.Observation) error) {
		select {
		case <-w.watches: // it has ended
		default:
		}
		w.watches <- report
	}
	w.journal, err = startJournal(ctx, policy.Default(), func(c *node.Config) {
		c.Settings.Groups = []config.Group{{Name: group, Policy: policy.Default(), Targets: []journal.Target{{Name: memory, Kind: memory}}}}
		c.AdjustProjector = func(_ *node.Node, p *projector.Config) {
			p.Connect = func(string, journal.Target) (projector.Target, error) { return &w.target, nil }
		}
	})
	return w, err
}

func (w *walkthrough) publish(ctx context.Context) error {
	w.printStep("web-2 wins its lock at revision 12, and publishes that.")
	if err := w.report(ctx, &journal.Grant{Candidate: "web-2", Session: "S2", Follows: "S1", Lock: lockAt(12)}); err != nil {
		return err
	}
	return w.expectLeader(ctx, "web-2")
}

func (w *walkthrough) publishLate(ctx context.Context) error {
	w.printStep("The events of web-1, which held the lock at revision 11, arrive late.")
	if err := w.report(ctx, &journal.Grant{Candidate: "web-1", Session: "S1", Lock: lockAt(11)}); err != nil {
		return err
	}
	return w.expectLeader(ctx, "web-2")
}

func (w *walkthrough) erase(ctx context.Context) error {
	w.printStep("Somebody erases the entry, and journald writes it again.")
	select {
	case report := <-w.watches:
		w.target.Change(func(s *sim.State) { s.Set(webComponent, nil) })
		erased := w.printTarget()
		if err := report(erased); err != nil {
			return fmt.Errorf("report the change of the target: %w", err)
		}
	case <-ctx.Done():
		return fmt.Errorf("wait for a watch of the target: %w", ctx.Err())
	}
	return w.expectLeader(ctx, "web-2")
}

func (w *walkthrough) failCheck(ctx context.Context) error {
	w.printStep("The disk of web-2 fails %d checks, and journald tells it to yield.", failureThreshold)
	if err := w.journal.append(ctx, append(diskChecks("web-1", "pass", ""), diskChecks("web-2", "fail", "disk full")...)...); err != nil {
		return err
	}
	var yield *view.Yield
	err := w.journal.waitFor(ctx, func(v *view.View) bool {
		if term := v.Component(group, webComponent).Term; term != nil && term.Yield != nil {
			yield = new(*term.Yield)
		}
		return yield != nil
	})
	if err == nil {
		w.printRow("yield", yield.Reason, "")
	}
	return err
}

func (w *walkthrough) handOver(ctx context.Context) error {
	w.printStep("web-2 gives up the lock, and web-1 wins it at revision 13.")
	if err := w.send(ctx, "web-2", &journal.Revoke{Session: "S2", Reason: "yielded"}); err != nil {
		return err
	}
	if err := w.report(ctx, &journal.Grant{Candidate: "web-1", Session: "S3", Follows: "S2", Lock: lockAt(13)}); err != nil {
		return err
	}
	return w.expectLeader(ctx, "web-1")
}

func (w *walkthrough) audit(ctx context.Context) error {
	w.printStep("An auditor replays the journal, and verifies it.")
	records, err := source.Open("http://"+w.journal.Address(), source.Options{})
	if err != nil {
		return err
	}
	if err := w.printReplay(ctx, records); err != nil {
		return err
	}
	summary, err := verify.Run(ctx, records, verify.Options{Report: func(v verify.Violation) { w.printText("%s", v.Detail) }})
	if err != nil {
		return err
	}
	w.printRow("verified", fmt.Sprintf("%d records, %d violations", summary.Records, summary.Violations), "")
	if summary.Violations > 0 {
		return fmt.Errorf("%w: the journal has violations", ErrOutcome)
	}
	return nil
}

func (w *walkthrough) printReplay(ctx context.Context, records replay.Source) error {
	timeline := replay.NewTimeline(replay.Options{})
	err := records.Each(ctx, 1, func(batch []journal.Record) error {
		for i := range batch {
			if err := timeline.Add(&batch[i]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	summary, err := timeline.End(time.Now())
	if err != nil {
		return err
	}
	for _, c := range summary.Components {
		if c.Component == webComponent {
			w.printRow("replayed", fmt.Sprintf("%d terms, %d ignored events, %d drift, %d yield", c.Terms, c.IgnoredTotal(), c.Drifts, c.Yields), "")
		}
	}
	return nil
}

// report sends a grant and its confirm.
func (w *walkthrough) report(ctx context.Context, g *journal.Grant) error {
	if err := w.send(ctx, g.Candidate, g); err != nil {
		return err
	}
	address := "http://" + g.Candidate + ":8080"
	return w.send(ctx, g.Candidate, &journal.Confirm{Candidate: g.Candidate, Session: g.Session, Address: address, Attempt: 1})
}

// send appends an event, and prints its verdict.
func (w *walkthrough) send(ctx context.Context, candidate string, data journal.Data) error {
	if err := w.journal.append(ctx, eventDraft{source: candidate, component: webComponent, data: data}); err != nil {
		return err
	}
	verdict, _, ok := w.journal.Projector.Verdict(w.journal.appended)
	if !ok {
		return fmt.Errorf("%w: the %s has no verdict", ErrOutcome, data.Kind())
	}
	w.printRow(data.Kind(), string(verdict), "")
	return nil
}

// expectLeader prints the target once journald has nothing more to write, and fails
// if it shows another candidate.
func (w *walkthrough) expectLeader(ctx context.Context, candidate string) error {
	err := w.journal.waitFor(ctx, func(v *view.View) bool {
		recorded := v.Component(group, webComponent).Targets[memory]
		return recorded != nil && recorded.State == view.InSync && recorded.Revision == w.target.Show().Revision
	})
	if err != nil {
		return err
	}
	if shown := w.printTarget().Entry; shown == nil || shown.Candidate != candidate {
		return fmt.Errorf("%w: the target does not show %s", ErrOutcome, candidate)
	}
	return nil
}

func (w *walkthrough) printTarget() projector.Observation {
	state := w.target.Show()
	shown, text := state.Observation(webComponent), "NO ENTRY"
	if shown.Entry != nil {
		text = shown.Entry.Address
	}
	w.printRow("target", text, fmt.Sprintf("version %d", shown.Revision))
	return shown
}

func lockAt(revision uint64) *journal.Lock { return &journal.Lock{Kind: "lease", Revision: revision} }

// diskChecks returns a join, and enough runs of a check to decide the candidate's health.
func diskChecks(name, status, reason string) []eventDraft {
	events := []eventDraft{{source: name, data: &journal.Join{Candidate: name, Incarnation: "1", Components: []string{webComponent}}}}
	for run := range uint64(failureThreshold) {
		events = append(events, eventDraft{source: name, data: &journal.Health{
			Candidate: name, Incarnation: "1", Check: "disk", Run: run + 1, Status: status, Reason: reason,
		}})
	}
	return events
}
