package search

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/candidate"
	goclient "github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// stopTime is what a managed leader needs to stop its work. The default lease allows 5 s.
const stopTime = 4 * time.Second

// goCandidate runs the package candidate. In an external election it contends for the world's locks, and sends single events.
// It is its own [goclient.Client], which calls the service layer as the one for HTTP does.
type goCandidate struct {
	*replica
	shutDown   context.CancelFunc
	wins       map[*lock]func(*term)
	losses     map[*lock]context.CancelFunc
	reconnects atomic.Uint64
}

func goPackage(r *replica) client {
	c := &goCandidate{replica: r, wins: map[*lock]func(*term){}, losses: map[*lock]context.CancelFunc{}}
	w := r.world
	cfg := candidate.Config{
		Client: c, Name: r.name, Incarnation: r.incarnation, Address: r.name + ":80", Components: w.components,
		Labels: map[string]string{journal.HostLabel: r.name, witness.ContainerLabel: "none"}, Logger: slog.New(slog.DiscardHandler),
		Checks: []health.Check{{Name: "disk", Period: time.Duration(w.policy.Health.Period) + offBeat, Deadline: time.Second, Probe: c.probe}},
	}
	work := c.workAsManaged
	if w.policy.Election == policy.External {
		cfg.Elector, work = c.elect, func(ctx context.Context, _ *candidate.Term) error { <-ctx.Done(); return nil }
	}
	var ctx context.Context
	ctx, c.shutDown = context.WithCancel(r.ctx)
	w.tasks.Go(func() {
		if err := candidate.Run(ctx, cfg, candidate.Callbacks{OnGranted: work}); ctx.Err() == nil {
			w.judge.noteExit(r.name, err)
		}
	})
	return c
}

func (c *goCandidate) probe(context.Context) error {
	if c.node.isSick.Load() {
		return errors.New("the disk is full")
	}
	return nil
}

func (c *goCandidate) workAsManaged(ctx context.Context, granted *candidate.Term) error {
	l := c.world.lock(granted.Component)
	c.world.post(&c.process, func() {
		c.world.tell("%s begins to work for %s", c.name, l.component)
		l.begin(c.world.judge.terms[granted.Session])
	})
	<-ctx.Done()
	sleep.For(c.ctx, stopTime)
	c.world.post(&c.process, func() {
		c.world.tell("%s has stopped its work for %s", c.name, l.component)
		l.end(c.world.judge.terms[granted.Session])
	})
	return nil
}

func (c *goCandidate) elect(ctx context.Context, component string, lead func(context.Context, candidate.Leadership) error) error {
	l, won := c.world.lock(component), make(chan *term, 1)
	ctx, lose := context.WithCancel(ctx)
	defer lose()
	c.world.post(&c.process, func() {
		c.wins[l], c.losses[l] = func(t *term) { won <- t }, lose
		c.contend(l, true)
	})
	defer c.world.post(&c.process, func() {
		t := c.believes[l]
		if t != nil {
			c.world.tell("%s lets go of the lock of %s", c.name, l.component)
		}
		c.believes[l], c.contends[l] = nil, false
		l.end(t)
	})
	select {
	case t := <-won:
		return lead(ctx, candidate.Leadership{Session: t.session, Lock: t.revision, Follows: journal.AnySession})
	case <-ctx.Done():
		return nil
	}
}

func (c *goCandidate) won(t *term)  { c.wins[t.lock](t) }
func (c *goCandidate) lost(t *term) { c.losses[t.lock]() }
func (c *goCandidate) stop()        { c.shutDown() }

func (*goCandidate) Group() string        { return group }
func (*goCandidate) Close() error         { return nil }
func (c *goCandidate) Reconnects() uint64 { return c.reconnects.Load() }

// call sends a request, and waits for the answer until ctx ends. After a failure the next call asks another instance.
func (c *goCandidate) call(ctx context.Context, q *request, beforeSending func()) (any, error) {
	type reply struct {
		result any
		err    error
	}
	replies := make(chan reply, 1)
	q.isAbandoned, q.receive = func() bool { return ctx.Err() != nil }, func(result any, err error) { replies <- reply{result, err} }
	c.world.add(&step{actor: &c.process, isVoid: q.isAbandoned, run: func() {
		beforeSending()
		c.send(q)
	}})

	var r reply
	select {
	case r = <-replies:
	case <-ctx.Done():
		r.err = context.Cause(ctx)
	}
	if problem, ok := errors.AsType[*api.Error](r.err); errors.Is(r.err, context.DeadlineExceeded) || (ok && problem.Status >= 500) {
		c.world.post(&c.process, func() {
			if q.instance != nil {
				c.switchFrom(q.instance)
			}
		})
	}
	return r.result, r.err
}

func (c *goCandidate) Append(ctx context.Context, events ...journal.Event) ([]goclient.Ack, error) {
	texts := make([][]byte, len(events))
	for i := range events {
		var err error
		if texts[i], err = events[i].Encode(); err != nil {
			return nil, err
		}
	}
	q := &request{text: "the request with " + describe(events...), serve: func(ctx context.Context, s *service.Service) (_ any, err error) {
		batch := &service.Batch{Events: make([]journal.Event, len(texts))}
		for i, text := range texts { // anew for each copy of the request, since the service changes them
			if batch.Events[i], err = journal.Decode(text); err != nil {
				return nil, err
			}
		}
		return s.Submit(ctx, batch, service.Wait{Until: service.WaitApplied, Timeout: 7 * time.Second})
	}}
	result, err := c.call(ctx, q, func() { c.noteSessions(events) })
	if err != nil {
		return nil, err
	}
	var acks []goclient.Ack
	for _, a := range result.([]api.Ack) {
		acks = append(acks, goclient.Ack{Sequence: a.Sequence, Duplicate: a.Duplicate, Verdict: a.Verdict, Reason: a.Reason})
	}
	return acks, nil
}

// noteSessions tells the judge of a term that is reported again under a new session.
func (c *goCandidate) noteSessions(events []journal.Event) {
	for _, e := range events {
		if grant, ok := e.Data.(*journal.Grant); ok && c.world.judge.terms[grant.Session] == nil {
			c.world.judge.terms[grant.Session] = c.believes[c.world.lock(e.Component)]
		}
	}
}

func (c *goCandidate) Renew(ctx context.Context, key alive.Key, beat alive.Heartbeat, revision uint64) (uint64, error) {
	q := &request{text: c.name + "'s heartbeat", serve: func(ctx context.Context, s *service.Service) (any, error) {
		return s.Renew(ctx, key, &api.Heartbeat{Incarnation: beat.Incarnation, Revision: revision, Lease: beat.Lease, Run: beat.Run}, false)
	}}
	result, err := c.call(ctx, q, func() {})
	if problem, ok := errors.AsType[*api.Error](err); ok && problem.Status == 409 {
		return 0, &alive.Conflict{Key: key, Found: problem.Found}
	}
	if err != nil {
		return 0, err
	}
	return result.(*api.HeartbeatResult).Revision, nil
}

// Follow connects again when its instance ends the stream, which a frozen one does after some seconds.
func (c *goCandidate) Follow(ctx context.Context, name string, notify func(goclient.Standing) error) error {
	out := &stream{goCandidate: c, ctx: ctx, notify: notify}
	for ; out.err == nil; c.reconnects.Add(1) {
		if err := c.world.passUnless(ctx, &step{actor: &c.process, run: func() { out.from = c.world.instances[c.server] }}); err != nil {
			return err
		}
		out.from.service.WatchCandidate(ctx, out, group, name, service.CandidateWatch{KeepAliveEvery: 5 * time.Second})
		if !sleep.For(ctx, time.Second) {
			return context.Cause(ctx)
		}
	}
	return out.err
}

// stream is the [service.Sink] of a candidate's standings.
type stream struct {
	*goCandidate
	ctx    context.Context
	from   *instance
	notify func(goclient.Standing) error
	newest uint64
	err    error
}

func (*stream) Flush() error     { return nil }
func (*stream) KeepAlive() error { return nil }

func (s *stream) Add(_ string, sequence uint64, data []byte) error {
	var standing goclient.Standing
	if s.err = json.Unmarshal(data, &standing); s.err != nil || sequence < s.newest {
		return s.err
	}
	s.newest = sequence
	var isCutOff bool
	err := s.world.passUnless(s.ctx, &step{kind: answer, actor: &s.process, text: s.name + " learns its standing", run: func() {
		isCutOff = s.isCutOff
		s.world.note(s.name, "standing", sequence)
		s.noteTerms(standing.Terms)
	}})
	if err != nil || isCutOff {
		return service.ErrDisconnected
	}
	s.err = s.notify(standing)
	return s.err
}

// noteTerms tells the judge of managed terms, whose epochs give their order.
func (c *goCandidate) noteTerms(terms []goclient.Term) {
	for _, t := range terms {
		if known := c.world.judge.terms; known[t.Session] == nil {
			known[t.Session] = &term{lock: c.world.lock(t.Component), replica: c.replica, number: t.Epoch, session: t.Session}
		}
	}
}
