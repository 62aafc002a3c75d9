package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/replay/source"
	"github.com/leadership-journal/journald/replay/verify"
	"github.com/leadership-journal/journald/view"
)

// Stage is the set of targets on which a [Story] plays.
type Stage struct {
	Intro     string
	Targets   []Target
	Configure func(*node.Config) // tells journald how to reach them
}

// Target gives the story its own access to a backend, so that it need not take journald's word.
type Target interface {
	Spec() journal.Target
	Read(ctx context.Context, component string) (Reading, error)
	Erase(ctx context.Context, component string) (Reading, error)
}

// Reading is a component's entry in a target.
type Reading struct {
	Address string // empty if there is no entry
	Version string // in the backend's own terms
}

// Story shows journald's main job, as docs/guides/getting-started.md does. `journald demo`
// plays it in memory, and `make demo` on real servers.
type Story struct {
	stepPrinter
	Stage
	journal *localJournal
}

// Walkthrough plays the story on a target in memory.
func Walkthrough(ctx context.Context, out io.Writer) (err error) {
	w, err := StartStory(ctx, out, inMemory())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	if err := w.Play(ctx); err != nil {
		return err
	}
	w.printEnd("In a clone, `make demo` plays the same on a real Kubernetes and ZooKeeper.")
	return nil
}

// StartStory starts a journald, which runs until [Story.Close].
func StartStory(ctx context.Context, out io.Writer, stage Stage) (w *Story, err error) {
	w = &Story{stepPrinter: stepPrinter{out: out}, Stage: stage}
	settings := config.Group{Name: group, Policy: policy.Default()}
	for _, target := range stage.Targets {
		settings.Targets = append(settings.Targets, target.Spec())
	}
	addGroup := func(c *node.Config) { c.Settings.Groups = []config.Group{settings} }
	w.journal, err = startJournal(ctx, policy.Default(), stage.Configure, addGroup)
	return w, err
}

// URL returns the address of journald's API and web page.
func (w *Story) URL() string { return "http://" + w.journal.Address() }

// Close stops journald, and removes its journal.
func (w *Story) Close() error { return w.journal.close() }

// Play narrates the story, and fails if a target contradicts it.
func (w *Story) Play(ctx context.Context) error {
	w.printText("%s", w.Intro)
	for _, step := range []func(context.Context) error{w.publish, w.publishLate, w.erase, w.failCheck, w.handOver, w.audit} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// KeepReporting lets both replicas pass their checks until ctx ends. Otherwise the leader would fall silent after the story.
func (w *Story) KeepReporting(ctx context.Context) error {
	for run := uint64(failureThreshold + 1); ; run++ {
		err := w.journal.append(ctx, diskCheck("web-1", run, "pass", ""), diskCheck("web-2", run, "pass", ""))
		if err == nil {
			sleep.For(ctx, time.Duration(policy.Default().Health.Period))
		}
		if err != nil || ctx.Err() != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
}

func (w *Story) publish(ctx context.Context) error {
	w.printStep("web-2 wins its lock at revision 12, and publishes that.")
	if err := w.report(ctx, &journal.Grant{Candidate: "web-2", Session: "S2", Follows: "S1", Lock: lockAt(12)}); err != nil {
		return err
	}
	return w.expectLeader(ctx, "web-2")
}

func (w *Story) publishLate(ctx context.Context) error {
	w.printStep("The events of web-1, which held the lock at revision 11, arrive late.")
	if err := w.report(ctx, &journal.Grant{Candidate: "web-1", Session: "S1", Lock: lockAt(11)}); err != nil {
		return err
	}
	return w.expectLeader(ctx, "web-2")
}

func (w *Story) erase(ctx context.Context) error {
	w.printStep("Somebody erases the entry, and journald writes it again.")
	for _, target := range w.Targets {
		erased, err := target.Erase(ctx, webComponent)
		if err != nil {
			return fmt.Errorf("erase the entry in the %s: %w", target.Spec().Name, err)
		}
		w.printReading(target, erased)
	}
	return w.expectLeader(ctx, "web-2")
}

func (w *Story) failCheck(ctx context.Context) error {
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

func (w *Story) handOver(ctx context.Context) error {
	w.printStep("web-2 gives up the lock, and web-1 wins it at revision 13.")
	if err := w.send(ctx, "web-2", &journal.Revoke{Session: "S2", Reason: "yielded"}); err != nil {
		return err
	}
	if err := w.report(ctx, &journal.Grant{Candidate: "web-1", Session: "S3", Follows: "S2", Lock: lockAt(13)}); err != nil {
		return err
	}
	return w.expectLeader(ctx, "web-1")
}

func (w *Story) audit(ctx context.Context) error {
	w.printStep("An auditor replays the journal, and verifies it.")
	records, err := source.Open(w.URL(), source.Options{})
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

func (w *Story) printReplay(ctx context.Context, records replay.Source) error {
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
func (w *Story) report(ctx context.Context, g *journal.Grant) error {
	if err := w.send(ctx, g.Candidate, g); err != nil {
		return err
	}
	return w.send(ctx, g.Candidate, &journal.Confirm{Candidate: g.Candidate, Session: g.Session, Address: addressOf(g.Candidate), Attempt: 1})
}

// send appends an event, and prints its verdict.
func (w *Story) send(ctx context.Context, candidate string, data journal.Data) error {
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

// expectLeader prints each target once journald has nothing more to write, and fails if it shows another candidate.
func (w *Story) expectLeader(ctx context.Context, candidate string) error {
	for _, target := range w.Targets {
		name := target.Spec().Name
		var shown Reading
		var readErr error
		err := w.journal.waitUntil(ctx, func() bool {
			if !w.isInSync(name) {
				return false
			}
			shown, readErr = target.Read(ctx, webComponent)
			return readErr != nil || (shown.Address != "" && w.isInSync(name))
		})
		if err = cmp.Or(err, readErr); err != nil {
			return fmt.Errorf("read the %s: %w", name, err)
		}
		if w.printReading(target, shown); shown.Address != addressOf(candidate) {
			return fmt.Errorf("%w: the %s does not show %s", ErrOutcome, name, candidate)
		}
	}
	return nil
}

func (w *Story) isInSync(target string) (is bool) {
	w.journal.Projector.Read(func(v *view.View) {
		recorded := v.Component(group, webComponent).Targets[target]
		is = recorded != nil && recorded.State == view.InSync
	})
	return is
}

func (w *Story) printReading(target Target, r Reading) {
	w.printRow(target.Spec().Name, cmp.Or(r.Address, "NO ENTRY"), r.Version)
}

func addressOf(candidate string) string { return "http://" + candidate + ":8080" }

func lockAt(revision uint64) *journal.Lock { return &journal.Lock{Kind: "lease", Revision: revision} }

// diskChecks returns a join, and enough runs of a check to decide the candidate's health.
func diskChecks(name, status, reason string) []eventDraft {
	events := []eventDraft{{source: name, data: &journal.Join{Candidate: name, Incarnation: "1", Components: []string{webComponent}}}}
	for run := range uint64(failureThreshold) {
		events = append(events, diskCheck(name, run+1, status, reason))
	}
	return events
}

func diskCheck(name string, run uint64, status, reason string) eventDraft {
	return eventDraft{source: name, data: &journal.Health{
		Candidate: name, Incarnation: "1", Check: "disk", Run: run, Status: status, Reason: reason,
	}}
}
