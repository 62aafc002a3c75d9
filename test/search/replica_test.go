package search

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/service"
)

// client is the code with which a replica talks to journald. The scheduler's goroutine calls it.
type client interface {
	won(*term)
	lost(*term)
	stop() // in an orderly way
}

// replica is one process of the service.
type replica struct {
	process
	world       *world
	node        *node
	incarnation string
	client      client

	ctx  context.Context // ends with its connections
	quit context.CancelFunc

	contends map[*lock]bool
	believes map[*lock]*term // that it holds them
	offers   map[*lock]*step

	server     int // an index into the instances
	isCutOff   bool
	isStopping bool
}

func (w *world) startReplica(n *node) {
	if n.replica != nil && n.replica.isUp() {
		return
	}
	r := &replica{
		process: process{name: n.name}, world: w, node: n, incarnation: fmt.Sprint(n.name, "-", w.decisions),
		contends: map[*lock]bool{}, believes: map[*lock]*term{}, offers: map[*lock]*step{},
		server: slices.Index(w.nodes, n) % len(w.instances),
	}
	r.ctx, r.quit = context.WithCancel(w.ctx)
	n.replica = r
	r.client = w.route.client(r)
}

func (r *replica) isUp() bool { return !r.isDead && !r.isStopping }

func (r *replica) contend(l *lock, contends bool) {
	r.contends[l] = contends
	l.offerTo(r)
}

// letGo gives up a lock, or the belief in one that is lost.
func (r *replica) letGo(l *lock) {
	if t := r.believes[l]; t != nil {
		r.client.lost(t)
	}
}

func (r *replica) stop() {
	r.isStopping = true
	r.client.stop()
}

func (r *replica) kill() {
	r.isDead = true
	r.quit()
	r.expireLocks()
}

func (r *replica) freeze(d time.Duration) {
	r.isFrozen = true
	r.expireLocks()
	r.world.disturbFor(d + noticeDelay)
	r.world.after(d, &step{kind: scripted, text: r.name + " continues", run: func() {
		r.isFrozen = false
		r.world.disturbFor(0)
	}})
}

func (r *replica) expireLocks() {
	for _, l := range r.world.locks {
		if t := r.believes[l]; t != nil {
			l.expire(t)
		}
	}
}

// request is a call of the service layer on its way through the network. It outlives its sender's patience, and its sender.
type request struct {
	sender   *replica
	instance *instance
	text     string
	claims   []*term
	serve    func(context.Context, *service.Service) (any, error)

	isAbandoned func() bool
	receive     func(answer any, err error)
}

// send asks the replica's present instance.
func (r *replica) send(q *request) {
	q.sender, q.instance = r, r.world.instances[r.server]
	for _, t := range q.claims {
		t.isClaimedAfterItsEnd = t.lock.holder() != t
	}
	r.world.note(r.name, q.text, uint64(r.server))
	if !r.isCutOff {
		r.world.add(q.arrival())
	}
}

// switchFrom makes the replica ask the next instance.
func (r *replica) switchFrom(failed *instance) {
	r.server = (slices.Index(r.world.instances, failed) + 1) % len(r.world.instances)
}

type arrivalKey struct{}

// rankOf orders the steps of requests by their arrival, since those of two requests may look alike.
func rankOf(ctx context.Context) int {
	decision, _ := ctx.Value(arrivalKey{}).(int)
	return decision
}

func (q *request) arrival() *step {
	r, w := q.sender, q.sender.world
	return &step{kind: arrival, actor: &q.instance.process, request: q, text: q.text + " reaches " + q.instance.name, run: func() {
		for _, t := range q.claims {
			t.lastClaimArrived = w.decisions
		}
		ctx := r.ctx
		if r.isDead { // a proxy still waits for the answer
			ctx = w.ctx
		}
		ctx = context.WithValue(ctx, arrivalKey{}, w.decisions)
		w.tasks.Go(func() {
			result, err := q.serve(ctx, q.instance.service)
			asOf := q.instance.applied.Load()
			w.add(&step{
				kind: answer, actor: &r.process, rank: rankOf(ctx), request: q, text: r.name + " gets the answer to " + q.text,
				isVoid: func() bool { return r.isCutOff || q.isAbandoned() },
				run: func() {
					if w.note(r.name, fmt.Sprint(q.text, err == nil), asOf); err != nil {
						w.tell("It is an error: %v", err)
					}
					q.receive(result, err)
				},
			})
		})
	}}
}
