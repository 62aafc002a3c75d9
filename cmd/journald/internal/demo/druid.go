package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

const (
	overlord   = "overlord"
	firstNode  = "overlord-1"
	secondNode = "overlord-2"

	failureThreshold = 3
	diskFull         = "/var/druid has 0.0 % of its space free"
)

// electionQueue models the queue in which Overlords wait in ZooKeeper. The
// first one leads.
type electionQueue []string

// replaceUnfitLeader works like journald's extension for Druid: a leader that
// can't work moves to the back of the queue if another node can. It reports
// whether the leader changed.
func (queue electionQueue) replaceUnfitLeader(fit func(string) bool) bool {
	leader := queue[0]
	if fit(leader) || !slices.ContainsFunc(queue[1:], fit) {
		return false
	}
	for !fit(queue[0]) {
		// Rotate the queue by one, in place.
		copy(queue, append(slices.Clone(queue[1:]), queue[0]))
	}
	return queue[0] != leader
}

// druidIncident plays the same disk failures against two models of Druid's
// election for the Overlord, its task scheduler. Plain Druid keeps a leader as
// long as its ZooKeeper session lives. With journald's extension, a leader that
// fails its health checks steps down. Only the second model writes to the
// journal.
type druidIncident struct {
	stepPrinter
	journal                         *localJournal
	withoutExtension, withExtension electionQueue
	fullDisks                       map[string]bool   // nodes with a full disk
	session                         int               // number of the current leader's session
	checkRuns                       map[string]uint64 // number of disk checks so far, by node
}

// Druid simulates Druid's issue #20838: an Overlord with a full disk stays the
// leader, although another one is healthy.
func Druid(ctx context.Context, out io.Writer) (err error) {
	r, err := startJournal(ctx, policy.Default())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()

	d := &druidIncident{
		stepPrinter:      stepPrinter{out: out},
		journal:          r,
		withoutExtension: electionQueue{firstNode, secondNode},
		withExtension:    electionQueue{firstNode, secondNode},
		fullDisks:        map[string]bool{},
		checkRuns:        map[string]uint64{},
	}

	d.printText(
		"druid #20838: an Overlord with a full disk goes on leading. This is a simulation; " +
			"no Druid runs.")
	steps := []func(context.Context) error{
		d.joinNodes, d.fillFirstDisk, d.fillSecondDisk, d.freeFirstDisk,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}

	if err := d.printExplanation(ctx, r, overlord); err != nil {
		return err
	}
	d.printEnd("One extension makes the difference: docs/guides/druid.md.")
	return nil
}

func (d *druidIncident) joinNodes(ctx context.Context) error {
	d.printStep("Two healthy Overlords. %s is first in the latch.", firstNode)
	var events []eventDraft
	for _, node := range []string{firstNode, secondNode} {
		events = append(events,
			eventDraft{
				source: node,
				data: &journal.Join{
					Candidate:   node,
					Incarnation: "1",
					Components:  []string{overlord},
				},
			},
			d.checkDisk(node))
	}

	if err := d.journal.append(ctx, append(events, d.grantEvents(firstNode)...)...); err != nil {
		return err
	}
	return d.printLeaders(firstNode)
}

func (d *druidIncident) fillFirstDisk(ctx context.Context) error {
	d.printStep(
		"The disk of %s fills up. "+
			"Its session with ZooKeeper lives, so Druid sees no reason to elect. "+
			"The extension sees %d failed checks.", firstNode, failureThreshold)
	d.fullDisks[firstNode] = true
	if err := d.journal.append(ctx, d.failureEvents(firstNode)...); err != nil {
		return err
	}
	return d.printLeaders(secondNode)
}

func (d *druidIncident) fillSecondDisk(ctx context.Context) error {
	d.printStep(
		"The disk of %s is full as well. "+
			"Nobody is fit to take over, so the leader stays. If that lasts for %s, journald pages.",
		secondNode, policy.Default().LeaderlessAfter)
	d.fullDisks[secondNode] = true
	if err := d.journal.append(ctx, d.failureEvents(secondNode)...); err != nil {
		return err
	}
	if err := d.journal.waitFor(ctx, isLeaderKept); err != nil {
		return err
	}
	return d.printLeaders(secondNode)
}

func (d *druidIncident) freeFirstDisk(ctx context.Context) error {
	d.printStep("Somebody makes room on %s.", firstNode)
	d.fullDisks[firstNode] = false
	events := append([]eventDraft{d.checkDisk(firstNode)}, d.handoverEvents(secondNode)...)
	if err := d.journal.append(ctx, events...); err != nil {
		return err
	}
	return d.printLeaders(firstNode)
}

// isLeaderKept reports whether journald has decided that an unhealthy leader stays. The
// alert YieldBlocked follows only after leaderlessAfter, which the demo does not wait for.
func isLeaderKept(v *view.View) bool {
	t := v.Component(group, overlord).Term
	return t != nil && t.Held != 0
}

func (d *druidIncident) hasSpace(node string) bool { return !d.fullDisks[node] }

// failureEvents returns the events of failed disk checks of the leader, and of
// the handover that follows.
func (d *druidIncident) failureEvents(leader string) []eventDraft {
	var events []eventDraft
	for range failureThreshold {
		events = append(events, d.checkDisk(leader))
	}
	return append(events, d.handoverEvents(leader)...)
}

// handoverEvents moves the leadership if the extension would. It returns the
// events for the journal, or none.
func (d *druidIncident) handoverEvents(leader string) []eventDraft {
	if !d.withExtension.replaceUnfitLeader(d.hasSpace) {
		return nil
	}

	ended := eventDraft{
		source:    leader,
		component: overlord,
		data: &journal.Revoke{
			Session:   fmt.Sprint("S", d.session),
			Candidate: leader,
			Reason:    "yielded: " + diskFull,
		},
	}
	return append([]eventDraft{ended}, d.grantEvents(d.withExtension[0])...)
}

// grantEvents returns the events that make a candidate the leader.
func (d *druidIncident) grantEvents(leader string) []eventDraft {
	d.session++
	session := fmt.Sprint("S", d.session)
	return []eventDraft{
		{
			source:    leader,
			component: overlord,
			data:      &journal.Grant{Candidate: leader, Session: session},
		},
		{
			source:    leader,
			component: overlord,
			data: &journal.Confirm{
				Session:   session,
				Candidate: leader,
				Address:   "http://" + leader + ":8090",
				Attempt:   1,
			},
		},
	}
}

// checkDisk runs the disk check of a node and returns its event.
func (d *druidIncident) checkDisk(node string) eventDraft {
	d.checkRuns[node]++
	run := &journal.Health{
		Candidate:   node,
		Incarnation: "1",
		Check:       "disk",
		Run:         d.checkRuns[node],
		Status:      "pass",
	}
	if d.fullDisks[node] {
		run.Status, run.Reason = "fail", diskFull
	}
	return eventDraft{source: node, data: run}
}

// printLeaders prints the leaders of both models. It returns [ErrOutcome]
// unless wantLeader leads with the extension, and firstNode still leads without
// it.
func (d *druidIncident) printLeaders(wantLeader string) error {
	d.printRow("", "Druid alone", "with the extension")
	d.printRow("leader", d.describeLeader(d.withoutExtension), d.describeLeader(d.withExtension))
	if d.withoutExtension[0] != firstNode || d.withExtension[0] != wantLeader {
		return fmt.Errorf("step %d: %w", d.steps, ErrOutcome)
	}
	return nil
}

func (d *druidIncident) describeLeader(queue electionQueue) string {
	if d.hasSpace(queue[0]) {
		return queue[0]
	}
	return queue[0] + ", fails all tasks"
}
