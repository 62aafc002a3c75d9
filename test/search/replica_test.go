package search

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// node is a machine. Its health, its habits and its exclusion outlast its replica.
type node struct {
	name    string
	route   *route
	locks   []*lock       // for which it contends
	replica *replica      // the newest one, or nil
	offBeat time.Duration // differs from that of each other node

	isSick     atomic.Bool
	sickSince  time.Time
	isExcluded bool
	excludedAt int // a decision

	stopDelay     atomic.Int64 // for which it goes on working after an order to stop
	neverContends bool
	preempts      bool

	wasSick    time.Time
	wasFit     time.Time // when it last ran healthy
	mayStopTil time.Time // journald may end its terms until then, because their messages were held up
}

func (n *node) isRunning() bool { return n.replica != nil && n.replica.isUp() && n.replica.canWork() }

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
	route       *route
	incarnation string
	client      client

	ctx  context.Context // ends with its connections
	quit context.CancelFunc

	contends map[*lock]bool
	believes map[*lock]*term // that it holds them
	offers   map[*lock]*step

	server     int // an index into the hosts
	isCutOff   bool
	isStopping bool
	hasYielded bool
	isHung     bool // its program, while an agent runs on
}

func (w *world) startReplica(n *node) {
	if n.replica != nil && n.replica.isUp() {
		return
	}
	r := &replica{
		process: process{name: n.name}, world: w, node: n, route: n.route, incarnation: fmt.Sprint(n.name, "-", w.decisions),
		contends: map[*lock]bool{}, believes: map[*lock]*term{}, offers: map[*lock]*step{},
		server: slices.Index(w.nodes, n) % len(w.hosts),
	}
	r.ctx, r.quit = context.WithCancel(w.ctx)
	n.replica = r
	r.client = r.route.client(r)
}

func (r *replica) isUp() bool { return !r.isDead && !r.isStopping }

// canWork also means that it renews its locks.
func (r *replica) canWork() bool { return !r.isDead && !r.isFrozen && !r.isHung }

func (r *replica) canReport() bool { return r.canWork() && !r.isCutOff }

func (r *replica) contend(l *lock, contends bool) {
	r.contends[l] = contends
	l.offerTo(r)
}

func (r *replica) contendForAll() {
	for _, l := range r.node.locks {
		r.contend(l, true)
	}
}

// letGo gives up a lock, or the belief in one that is lost.
func (r *replica) letGo(l *lock) {
	if t := r.believes[l]; t != nil {
		r.client.lost(t)
	}
}

// release gives up a lock, and leaves its election.
func (r *replica) release(l *lock) {
	t := r.believes[l]
	if t != nil {
		r.world.tell("%s lets go of the lock of %s", r.name, l.component)
	}
	r.believes[l] = nil
	r.contend(l, false)
	l.end(t)
}

// stepDown carries out an order of journald, as soon as the replica's habits allow.
func (r *replica) stepDown(t *term, release func()) {
	if t.isOrderedToStop {
		return
	}
	r.world.judge.noteOrderToStop(t)
	r.hasYielded = true
	isOver := func() bool { return r.believes[t.lock] != t }
	switch delay := time.Duration(r.node.stopDelay.Load()); delay {
	case 0:
		release()
	case forever:
	default:
		r.world.after(delay, &step{kind: locking, actor: &r.process, text: r.name + " has stopped its work", isVoid: isOver, run: release})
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
	r.holdUpFor(d + noticeDelay)
	r.world.after(d, &step{kind: scripted, text: r.name + " continues", run: func() {
		r.isFrozen = false
		r.world.disturbFor(0)
	}})
}

// holdUpFor notes a fault that keeps a replica from journald for some time.
func (r *replica) holdUpFor(d time.Duration) {
	r.world.disturbFor(d)
	r.world.judge.noteDelay(r.node, d)
}

func (r *replica) expireLocks() {
	for _, l := range r.node.locks {
		if t := r.believes[l]; t != nil {
			l.expire(t)
		}
	}
}
