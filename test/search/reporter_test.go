package search

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
)

// reporter runs the loop of docs/guides/report-a-lock.md, on the route lock, or on locks if it has several.
type reporter struct {
	*replica
	isMinimal bool // it sends neither serial nor waitMs

	cursor string
	serial uint64
	turn   int // rises when a request or a sleep is over
	timer  *time.Timer
}

func lockReport(r *replica) client        { return (&reporter{replica: r}).start() }
func minimalLockReport(r *replica) client { return (&reporter{replica: r, isMinimal: true}).start() }

func (r *reporter) start() client {
	r.contendForAll()
	r.report()
	return r
}

func (r *reporter) contendForAll() {
	for _, l := range r.world.locks {
		r.contend(l, true)
	}
}

func (r *reporter) won(*term) { r.report() }

func (r *reporter) lost(t *term) {
	r.release(t.lock)
	r.contend(t.lock, true)
	r.report()
}

func (r *reporter) release(l *lock) {
	t := r.believes[l]
	r.believes[l], r.contends[l] = nil, false
	l.end(t)
}

func (r *reporter) stop() {
	r.turn++
	for _, l := range r.world.locks {
		r.release(l)
	}
	key := service.Key{Group: group, Component: r.world.locks[0].component}
	r.send(&request{text: r.name + "'s resignation", isAbandoned: func() bool { return true },
		serve: func(ctx context.Context, s *service.Service) (any, error) {
			return nil, s.Resign(ctx, key, &api.Resignation{Candidate: r.name, Incarnation: r.incarnation})
		},
	})
}

// then abandons the present request or sleep, and calls f after a while unless that is abandoned too.
func (r *reporter) then(d time.Duration, f func()) (isAbandoned func() bool) {
	if r.turn++; r.timer != nil {
		r.timer.Stop()
	}
	turn := r.turn
	isAbandoned = func() bool { return r.turn != turn }
	r.timer = r.world.after(d, &step{actor: &r.process, isVoid: isAbandoned, run: f})
	return isAbandoned
}

func (r *reporter) report() {
	state := api.LocksReport{Candidate: r.name, Incarnation: r.incarnation, Address: r.name + ":80", Cursor: r.cursor}
	if r.serial++; !r.isMinimal {
		state.Serial, state.WaitMs = r.serial, 5000
	}
	if r.node.isSick.Load() {
		state.Unhealthy = "the disk is full"
	}
	q := &request{text: r.name + "'s report"}
	state.Locks = make(map[string]api.Holding, len(r.world.locks))
	for _, l := range r.world.locks {
		state.Locks[l.component] = api.Holding{}
		if t := r.believes[l]; t != nil {
			state.Locks[l.component] = api.Holding{Session: t.session, Lock: t.revision}
			q.text, q.claims = fmt.Sprintf("%s of holding %s (term %d)", q.text, l.component, t.number), append(q.claims, t)
		}
	}

	fail := func() {
		r.switchFrom(q.instance)
		r.contendForAll()
		r.then(time.Second, r.report)
	}
	q.isAbandoned = r.then(time.Duration(state.WaitMs)*time.Millisecond+4*time.Second, fail)
	q.serve = func(ctx context.Context, s *service.Service) (any, error) { return r.ask(ctx, s, state) }
	q.receive = func(result any, err error) {
		if err != nil {
			fail()
			return
		}
		r.obey(result.(*api.LocksResult))
	}
	r.send(q)
}

func (r *reporter) ask(ctx context.Context, s *service.Service, state api.LocksReport) (*api.LocksResult, error) {
	if len(state.Locks) > 1 {
		return s.ReportLocks(ctx, group, &state)
	}
	component := r.world.locks[0].component
	one := state.Of(component)
	one.Cursor = state.Cursor
	a, err := s.ReportLock(ctx, service.Key{Group: group, Component: component}, one)
	if err != nil {
		return nil, err
	}
	return &api.LocksResult{Locks: map[string]api.LockOrders{component: a.Orders()}, AskAgainInMs: a.AskAgainInMs, Cursor: a.Cursor}, nil
}

func (r *reporter) obey(a *api.LocksResult) {
	r.cursor = a.Cursor
	pause := time.Duration(a.AskAgainInMs) * time.Millisecond
	for _, l := range r.world.locks {
		orders, t := a.Locks[l.component], r.believes[l]
		if orders.Reason != "" {
			r.world.tell("The answer says about %s: %s", l.component, orders.Reason)
		}
		if t != nil && (orders.StepDown || (orders.Doubted && l.holder() != t)) {
			r.world.tell("%s lets go of the lock of %s", r.name, l.component)
			r.release(l)
			pause = 0
		}
		if r.believes[l] == nil {
			r.contend(l, !orders.StandBack)
		}
	}
	r.then(pause, r.report)
}
