package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/replay/why"
	"github.com/leadership-journal/journald/view"
)

const (
	group = "demo"

	closeTimeout = 10 * time.Second
	leaseTime    = 2 * time.Second
	pageSize     = 1000
)

// localJournal is a minimal journald inside the demo's process. It has a real
// journal, on an embedded NATS server in a temporary directory, and a real
// projector, which applies the records to its state (the view) and makes
// decisions. It has no HTTP API, and publishes leaders nowhere.
type localJournal struct {
	dir        string
	log        *stream.Log
	projector  *projector.Projector
	stop       context.CancelFunc // stops the projector; nil until it runs
	stopped    chan error         // receives the result of the projector
	eventCount int                // makes event ids unique
}

// startJournal returns a journal with an active projector. For a managed
// election it accepts candidates on a loopback port.
func startJournal(ctx context.Context, rules policy.Policy) (*localJournal, error) {
	j := &localJournal{}
	if err := j.start(ctx, rules); err != nil {
		return nil, errors.Join(err, j.close(ctx))
	}
	return j, nil
}

func (j *localJournal) start(ctx context.Context, rules policy.Policy) (err error) {
	if j.dir, err = os.MkdirTemp("", "journald-demo-"); err != nil {
		return fmt.Errorf("make a directory for the demo: %w", err)
	}

	quiet := slog.New(slog.DiscardHandler)
	embedded := &stream.Embedded{Dir: j.dir, MaxStore: 64 << 20}
	if rules.Election == policy.Managed {
		embedded.Listen = "127.0.0.1:0"
	}

	j.log, err = stream.Open(ctx, stream.Options{
		Embedded: embedded,
		Instance: "demo",
		Logger:   quiet,
	})
	if err != nil {
		return fmt.Errorf("open the demo's journal: %w", err)
	}

	heartbeats, err := alive.Open(ctx, j.log.JetStream(), alive.Options{Replicas: 1, Logger: quiet})
	if err != nil {
		return fmt.Errorf("open the demo's heartbeats: %w", err)
	}

	j.projector, err = projector.New(projector.Config{
		Instance: "demo",
		Log:      j.log,
		Lease:    j.log.NewLease(leaseTime),
		Logger:   quiet,
		Connect:  refuseTarget,
		Alive:    heartbeats,
		Settings: projector.Settings{Defaults: rules},
	})
	if err != nil {
		return err
	}

	// The projector runs until close, even if ctx ends earlier.
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	j.stop = stop
	j.stopped = make(chan error, 1)
	go func() { j.stopped <- j.projector.Run(runCtx) }()
	return j.waitUntilActive(ctx)
}

func (j *localJournal) waitUntilActive(ctx context.Context) error {
	return j.waitUntil(ctx, func() bool { return j.projector.Status().Active })
}

func refuseTarget(group string, target journal.Target) (projector.Target, error) {
	return nil, fmt.Errorf("target %s of group %s: a demo has none", target.Name, group)
}

// waitFor waits until the view meets a condition, which must not call the
// projector.
func (j *localJournal) waitFor(ctx context.Context, condition func(*view.View) bool) error {
	return j.waitUntil(ctx, func() (done bool) {
		j.projector.Read(func(v *view.View) { done = condition(v) })
		return done
	})
}

func (j *localJournal) waitUntil(ctx context.Context, done func() bool) error {
	for {
		// Subscribe before reading, so that no change is missed in between.
		changed := j.projector.Changed()
		if done() {
			return nil
		}

		select {
		case <-changed:
		case <-time.After(20 * time.Millisecond):
			// Also poll, since the projector can become active with no new record.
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
			Source:    "candidate/" + draft.source,
			Group:     group,
			Component: draft.component,
			Time:      time.Now().UTC(),
			Data:      draft.data,
		}
		if err := events[i].Validate(); err != nil {
			return fmt.Errorf("event %d of the demo is invalid: %w", j.eventCount, err)
		}
	}

	acks, err := j.log.Append(ctx, events...)
	if err != nil {
		return err
	}
	return j.projector.Wait(ctx, acks[len(acks)-1].Sequence)
}

// why explains the leader of a component as `journald why` does.
func (j *localJournal) why(ctx context.Context, component string) ([]why.Point, error) {
	last, err := j.log.Last(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the demo's journal: %w", err)
	}

	fold := why.NewFold(group, component)
	for next := uint64(1); next <= last; {
		records, err := j.log.Read(ctx, next, pageSize)
		if err != nil {
			return nil, fmt.Errorf("read the demo's journal: %w", err)
		}
		for i := range records {
			fold.Add(&records[i])
		}
		next += uint64(len(records))
	}

	answer, err := fold.Explain()
	if err != nil {
		return nil, err
	}
	return answer.Points, nil
}

// close stops the projector and the journal, and removes their directory. It
// also cleans up after a start that failed halfway.
func (j *localJournal) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()

	var errs []error
	if j.stop != nil {
		j.stop()
		if err := <-j.stopped; !errors.Is(err, context.Canceled) {
			errs = append(errs, err)
		}
	}
	if j.log != nil {
		errs = append(errs, j.log.Close(ctx))
	}
	if j.dir != "" {
		errs = append(errs, os.RemoveAll(j.dir))
	}
	return errors.Join(errs...)
}
