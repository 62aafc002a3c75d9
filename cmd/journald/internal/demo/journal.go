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

// localJournal runs journald's journal and projector in this process, with an
// embedded NATS server and a temporary directory.
type localJournal struct {
	dir        string
	log        *stream.Log
	projector  *projector.Projector
	stop       context.CancelFunc
	stopped    chan error
	eventCount int
}

// startJournal returns a journal with an active projector. For a managed
// election it accepts candidates on a loopback port.
func startJournal(ctx context.Context, rules policy.Policy) (*localJournal, error) {
	r := &localJournal{}
	if err := r.start(ctx, rules); err != nil {
		return nil, errors.Join(err, r.close(ctx))
	}
	return r, nil
}

func (r *localJournal) start(ctx context.Context, rules policy.Policy) (err error) {
	if r.dir, err = os.MkdirTemp("", "journald-demo-"); err != nil {
		return fmt.Errorf("make a directory for the demo: %w", err)
	}
	quiet := slog.New(slog.DiscardHandler)
	embedded := &stream.Embedded{Dir: r.dir, MaxStore: 64 << 20}
	if rules.Election == policy.Managed {
		embedded.Listen = "127.0.0.1:0"
	}
	r.log, err = stream.Open(ctx, stream.Options{
		Embedded: embedded,
		Instance: "demo",
		Logger:   quiet,
	})
	if err != nil {
		return fmt.Errorf("open the demo's journal: %w", err)
	}
	heartbeats, err := alive.Open(ctx, r.log.JetStream(), alive.Options{Replicas: 1, Logger: quiet})
	if err != nil {
		return fmt.Errorf("open the demo's heartbeats: %w", err)
	}
	r.projector, err = projector.New(projector.Config{
		Instance: "demo",
		Log:      r.log,
		Lease:    r.log.NewLease(leaseTime),
		Logger:   quiet,
		Connect:  refuseTarget,
		Alive:    heartbeats,
		Settings: projector.Settings{Defaults: rules},
	})
	if err != nil {
		return err
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.stop, r.stopped = stop, make(chan error, 1)
	go func() { r.stopped <- r.projector.Run(running) }()
	return r.waitFor(ctx, func(*view.View) bool { return r.projector.Status().Active })
}

func refuseTarget(group string, target journal.Target) (projector.Target, error) {
	return nil, fmt.Errorf("target %s of group %s: a demo has none", target.Name, group)
}

// waitFor waits until the view meets a condition.
func (r *localJournal) waitFor(ctx context.Context, met func(*view.View) bool) error {
	for {
		changed := r.projector.Changed()
		done := false
		r.projector.Read(func(v *view.View) { done = met(v) })
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-time.After(20 * time.Millisecond): // becoming active leaves no record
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
func (r *localJournal) append(ctx context.Context, messages ...eventDraft) error {
	events := make([]journal.Event, len(messages))
	for i, m := range messages {
		r.eventCount++
		events[i] = journal.Event{
			ID:        fmt.Sprintf("demo-%d", r.eventCount),
			Source:    "candidate/" + m.source,
			Group:     group,
			Component: m.component,
			Time:      time.Now().UTC(),
			Data:      m.data,
		}
		if err := events[i].Validate(); err != nil {
			return fmt.Errorf("event %d of the demo is invalid: %w", r.eventCount, err)
		}
	}
	acks, err := r.log.Append(ctx, events...)
	if err != nil {
		return err
	}
	return r.projector.Wait(ctx, acks[len(acks)-1].Sequence)
}

// why explains the leader of a component as `journald why` does.
func (r *localJournal) why(ctx context.Context, component string) ([]why.Point, error) {
	last, err := r.log.Last(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the demo's journal: %w", err)
	}
	fold := why.NewFold(group, component)
	for next := uint64(1); next <= last; {
		records, err := r.log.Read(ctx, next, pageSize)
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

// close stops the projector and the journal, and removes their directory.
func (r *localJournal) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	var errs []error
	if r.stop != nil {
		r.stop()
		if err := <-r.stopped; !errors.Is(err, context.Canceled) {
			errs = append(errs, err)
		}
	}
	if r.log != nil {
		errs = append(errs, r.log.Close(ctx))
	}
	if r.dir != "" {
		errs = append(errs, os.RemoveAll(r.dir))
	}
	return errors.Join(errs...)
}
