package demo

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

const (
	dispatcher = "dispatcher"
	restserver = "restserver"
	jobManager = "jm-1"
)

// addresses holds the entries of Flink's ConfigMap: for each component, the
// session of the leader that published its address. An empty session means that
// clients find no leader.
type addresses map[string]string

func (a addresses) describe(component string) string {
	if session := a[component]; session != "" {
		return "address of session " + session
	}
	return "NO ENTRY"
}

// flinkDriver models the part of Flink that writes leader addresses to the
// ConfigMap.
type flinkDriver struct {
	hasPlugin bool // journald's plug-in is installed
	published addresses
	confirmed map[string]bool // components that confirmed their leadership in this session
}

// endSession ends the session. The published addresses stay.
func (d *flinkDriver) endSession() { clear(d.confirmed) }

// configMapChanged is called after each change of the ConfigMap, such as a
// renewal of the lock. Flink then erases the address of each component that has
// not confirmed its leadership in this session. The plug-in prevents that.
func (d *flinkDriver) configMapChanged() {
	for component := range d.published {
		if !d.confirmed[component] && !d.hasPlugin {
			d.published[component] = ""
		}
	}
}

// confirm publishes a component's address. Flink reads the lock first, and
// publishes nothing if that read is refused. The plug-in publishes all the
// same, because the elector has granted the leadership.
func (d *flinkDriver) confirm(component, session string, readRefused bool) {
	if readRefused && !d.hasPlugin {
		return
	}
	d.confirmed[component] = true
	d.published[component] = session
}

// flinkIncident plays the same events against two models of Flink, one with
// journald's plug-in and one without, and prints their ConfigMaps side by side.
// The journal records the run with the plug-in.
type flinkIncident struct {
	stepPrinter
	journal                   *localJournal
	withoutPlugin, withPlugin *flinkDriver
}

// Flink simulates FLINK-40114: a JobManager that loses its lock and wins it
// again erases the address of a component, and never publishes it again.
func Flink(ctx context.Context, out io.Writer) (err error) {
	r, err := startJournal(ctx, policy.Default())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()

	f := &flinkIncident{
		stepPrinter:   stepPrinter{out: out},
		journal:       r,
		withoutPlugin: newFlinkDriver(false),
		withPlugin:    newFlinkDriver(true),
	}
	f.printText("FLINK-40114: Flink erases the address of its own leader, and clients find nobody. " +
		"This is a simulation; no Flink runs.")
	steps := []func(context.Context) error{
		f.winLock, f.winLockAgain, f.confirmWithRefusedRead, f.renewLock,
	}

	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}

	if err := f.printExplanation(ctx, r, restserver); err != nil {
		return err
	}
	f.printEnd("One jar in Flink's lib/ makes the difference: docs/guides/flink.md.")
	return nil
}

func newFlinkDriver(plugin bool) *flinkDriver {
	return &flinkDriver{hasPlugin: plugin, published: addresses{}, confirmed: map[string]bool{}}
}

func (f *flinkIncident) winLock(ctx context.Context) error {
	f.printStep("%s wins the lock. Both components publish their address.", jobManager)
	if err := f.grant(ctx, "S1"); err != nil {
		return err
	}
	if err := f.confirm(ctx, dispatcher, "S1", false); err != nil {
		return err
	}
	if err := f.confirm(ctx, restserver, "S1", false); err != nil {
		return err
	}
	return f.printConfigMap("S1", "S1")
}

// winLockAgain lets the JobManager win its lock again. Flink sees a renewal of
// the lock before the components confirm.
func (f *flinkIncident) winLockAgain(ctx context.Context) error {
	f.printStep("The API server is down for a moment. %s loses the lock and wins it again.",
		jobManager)
	f.withoutPlugin.endSession()
	f.withPlugin.endSession()
	var events []eventDraft
	for _, c := range []string{dispatcher, restserver} {
		events = append(events, eventDraft{
			source:    jobManager,
			component: c,
			data:      &journal.Revoke{Session: "S1", Reason: "lost"},
		})
	}

	if err := f.journal.append(ctx, events...); err != nil {
		return err
	}
	if err := f.grant(ctx, "S2"); err != nil {
		return err
	}
	f.configMapChanged()
	return f.printConfigMap("", "S1")
}

// confirmWithRefusedRead lets both components confirm. The API server refuses
// the read of the second one.
func (f *flinkIncident) confirmWithRefusedRead(ctx context.Context) error {
	f.printStep(
		"The dispatcher confirms. For the restserver the API server answers one read with 403.")
	if err := f.confirm(ctx, dispatcher, "S2", false); err != nil {
		return err
	}
	if err := f.confirm(ctx, restserver, "S2", true); err != nil {
		return err
	}
	return f.printConfigMap("", "S2")
}

func (f *flinkIncident) renewLock(context.Context) error {
	f.printStep(
		"The lock is renewed, again and again. " +
			"Flink confirms once for each session, so nothing changes any more.")
	for range 1000 {
		f.configMapChanged()
	}
	return f.printConfigMap("", "S2")
}

func (f *flinkIncident) configMapChanged() {
	f.withoutPlugin.configMapChanged()
	f.withPlugin.configMapChanged()
}

func (f *flinkIncident) grant(ctx context.Context, session string) error {
	return f.journal.append(ctx,
		eventDraft{
			source:    jobManager,
			component: dispatcher,
			data:      &journal.Grant{Candidate: jobManager, Session: session},
		},
		eventDraft{
			source:    jobManager,
			component: restserver,
			data:      &journal.Grant{Candidate: jobManager, Session: session},
		})
}

// confirm publishes a component's address without and with the plug-in, and
// records a confirmation in the journal.
func (f *flinkIncident) confirm(
	ctx context.Context, component, session string, readRefused bool,
) error {
	f.withoutPlugin.confirm(component, session, readRefused)
	f.withPlugin.confirm(component, session, readRefused)
	return f.journal.append(ctx, eventDraft{
		source:    jobManager,
		component: component,
		data: &journal.Confirm{
			Session:   session,
			Candidate: jobManager,
			Address:   "http://jm-1:8081",
			Attempt:   1,
		},
	})
}

// printConfigMap prints both ConfigMaps. It returns [ErrOutcome] unless the
// restserver's entry has the session wantWithout in plain Flink, and wantWith
// with the plug-in. An empty session stands for a missing entry.
func (f *flinkIncident) printConfigMap(wantWithout, wantWith string) error {
	f.printRow("", "Flink alone", "with the plug-in")
	for _, c := range []string{dispatcher, restserver} {
		f.printRow(c, f.withoutPlugin.published.describe(c), f.withPlugin.published.describe(c))
	}
	if f.withoutPlugin.published[restserver] != wantWithout ||
		f.withPlugin.published[restserver] != wantWith {
		return fmt.Errorf("step %d: %w", f.steps, ErrOutcome)
	}
	return nil
}
