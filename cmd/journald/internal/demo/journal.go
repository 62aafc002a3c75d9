package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/leadership-journal/journald/internal/node"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay/why"
	"github.com/leadership-journal/journald/view"
)

const (
	group    = "demo"
	pageSize = 1000
)

// localJournal is a journald inside the demo's process, with its data in a
// temporary directory.
type localJournal struct {
	*node.Node
	dir        string
	eventCount int    // makes event ids unique
	appended   uint64 // sequence of the last event of append
}

// startJournal returns a journal with an active projector. For a managed
// election it accepts candidates on a loopback port.
func startJournal(ctx context.Context, rules policy.Policy, adjustments ...func(*node.Config)) (j *localJournal, err error) {
	j = &localJournal{}
	if j.dir, err = os.MkdirTemp("", "journald-demo-"); err != nil {
		return nil, fmt.Errorf("make a directory for the demo: %w", err)
	}

	settings := node.Local("demo", j.dir, 64<<20)
	settings.Defaults.Policy = rules
	if rules.Election == policy.Managed {
		settings.NATS.Listen = "127.0.0.1:0"
	}
	c := node.Config{Settings: settings, Logger: slog.New(slog.DiscardHandler)}
	for _, adjust := range adjustments {
		adjust(&c)
	}
	// The node runs until close, even if ctx ends earlier.
	j.Node, err = node.Open(context.WithoutCancel(ctx), c)
	if err == nil {
		err = j.WaitUntilActive(ctx)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the demo's journal: %w", err), j.close())
	}
	return j, nil
}

// waitFor waits until the view meets a condition, which must not call the
// projector.
func (j *localJournal) waitFor(ctx context.Context, condition func(*view.View) bool) error {
	return j.waitUntil(ctx, func() (done bool) {
		j.Projector.Read(func(v *view.View) { done = condition(v) })
		return done
	})
}

func (j *localJournal) waitUntil(ctx context.Context, done func() bool) error {
	for {
		// Subscribe before reading, so that no change is missed in between.
		changed := j.Projector.Changed()
		if done() {
			return nil
		}

		select {
		case <-changed:
		case <-time.After(20 * time.Millisecond):
			// Also poll, since a condition can come true with no new record.
		case <-ctx.Done():
			return fmt.Errorf("wait for the demo's journal: %w", ctx.Err())
		}
	}
}

// eventDraft is an event to which append adds the id, the group and the time.
type eventDraft struct {
	source    string // the candidate
	component string // empty for an event about the candidate
	data      journal.Data
}

// append appends all of the events or none, and waits until the view contains
// them.
func (j *localJournal) append(ctx context.Context, drafts ...eventDraft) error {
	events := make([]journal.Event, len(drafts))
	for i, draft := range drafts {
		j.eventCount++
		events[i] = journal.Event{
			ID:        fmt.Sprintf("demo-%d", j.eventCount),
			Source:    journal.RoleCandidate.Source(draft.source),
			Group:     group,
			Component: draft.component,
			Time:      time.Now().UTC(),
			Data:      draft.data,
		}
		if err := events[i].Validate(); err != nil {
			return fmt.Errorf("event %d of the demo is invalid: %w", j.eventCount, err)
		}
	}

	acks, err := j.Log.Append(ctx, events...)
	if err != nil {
		return err
	}
	j.appended = acks[len(acks)-1].Sequence
	return j.Projector.Wait(ctx, j.appended)
}

// why explains the leader of a component as `journald why` does.
func (j *localJournal) why(ctx context.Context, component string) (*why.Answer, error) {
	last, err := j.Log.Last(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the demo's journal: %w", err)
	}

	fold := why.NewFold(group, component)
	for next := uint64(1); next <= last; {
		records, err := j.Log.Read(ctx, next, pageSize)
		if err != nil {
			return nil, fmt.Errorf("read the demo's journal: %w", err)
		}
		for i := range records {
			fold.Add(&records[i])
		}
		next += uint64(len(records))
	}

	return fold.Explain()
}

// close stops the journald, and removes its directory.
func (j *localJournal) close() (err error) {
	if j.Node != nil {
		err = j.Close()
	}
	return errors.Join(err, os.RemoveAll(j.dir))
}
