package search

import (
	"fmt"
	"slices"
	"time"
)

// The ways in which replicas misbehave.

const (
	slowStop = 18 * time.Second // longer than lease.releaseWithin
	forever  = 100 * time.Hour
)

// habit returns a fault for each node, which stays for good. So it is tried only before the first act.
func habit(name, text string, acquire func(*node)) faultKind {
	return func(w *world) (faults []fault) {
		for _, n := range w.nodes {
			isAcquired := false
			fits := func(_, due *step) bool { return due == w.firstAct && !isAcquired }
			faults = append(faults, newFault(name+"-"+n.name, fmt.Sprintf(text, n.name), fits, func(*step) {
				w.note(n.name+" "+name, "", 0)
				isAcquired = true
				acquire(n)
			}))
		}
		return faults
	}
}

// ofElectors leaves out a kind of fault where journald elects.
func ofElectors(kind faultKind) faultKind {
	return func(w *world) []fault {
		if w.route.isManaged {
			return nil
		}
		return kind(w)
	}
}

func slowToStop(w *world) []fault {
	return habit("slow", "%s is slow to stop its work", func(n *node) { n.stopDelay.Store(int64(slowStop)) })(w)
}

func ignoresYields(w *world) []fault {
	return habit("deaf", "%s ignores all orders to stop", func(n *node) { n.stopDelay.Store(int64(forever)) })(w)
}

func neverContends(w *world) []fault {
	return ofElectors(habit("idle", "%s reports, but no longer contends", func(n *node) { n.neverContends = true }))(w)
}

func preempts(w *world) []fault {
	return ofElectors(habit("preempts", "%s takes the lock whenever it contends", func(n *node) {
		n.preempts = true
		w.locks[0].offerToAll()
	}))(w)
}

// hangingElector loses the lock, while its replica goes on claiming it.
func hangingElector(d time.Duration) faultKind {
	return ofElectors(func(w *world) []fault {
		l := w.locks[0]
		fits := func(last, _ *step) bool {
			return last == nil && l.owner() != nil && l.owner().replica.canWork() && l.hasNoFormerClaim()
		}
		text := fmt.Sprint("the holder loses the lock, and does not notice for ", d)
		return []fault{newFault(fmt.Sprint("unnoticed-", d), text, fits, func(*step) {
			t := l.owner()
			t.unnoticedFor = d
			w.disturbFor(d)
			l.take(t)
		})}
	})
}

// relapse lets a former holder claim its last term again, as a primary does that boots with its old data.
func relapse(d time.Duration) faultKind {
	return ofElectors(func(w *world) []fault {
		l := w.locks[0]
		fits := func(last, _ *step) bool {
			return last == nil && l.last != nil && l.last.predecessor != nil && l.last.predecessor.replica != l.last.replica &&
				l.last.predecessor.replica.canWork() && l.hasNoFormerClaim()
		}
		return []fault{newFault("relapse", fmt.Sprint("the former holder claims its term again for ", d), fits, func(*step) {
			t := l.last.predecessor
			w.note(t.replica.name, "relapse", 0)
			w.disturbFor(d)
			t.unnoticedFor, t.replica.believes[l] = d, t
			l.take(t)
			t.replica.client.won(t)
		})}
	})
}

func (l *lock) hasNoFormerClaim() bool {
	return !slices.ContainsFunc(l.nodes, func(n *node) bool {
		return n.replica != nil && n.replica.believes[l] != nil && !n.replica.believes[l].isHeld()
	})
}

// ofProgram returns faults for the route role only.
func ofProgram(name, text string, inject func(*program)) faultKind {
	return func(w *world) []fault {
		if !w.route.hasAgent {
			return nil
		}
		return ofReplica(name, text, func(r *replica) { inject(r.client.(*program)) })(w)
	}
}

func hangingProgram(w *world) []fault {
	return ofProgram("hang", "the program of %s hangs for good", func(p *program) {
		p.isHung = true
		p.contend(w.locks[0], false)
		p.expireLocks()
	})(w)
}

func crashedProgram(w *world) []fault {
	return ofProgram("crash", "the program of %s crashes", func(p *program) {
		p.isHung, p.isDown = true, true
		p.contend(w.locks[0], false)
		p.expireLocks()
	})(w)
}

func restartedAgent(w *world) []fault {
	return ofProgram("restart-agent", "the agent of %s is stopped", func(p *program) { p.restartAgent(false) })(w)
}

func killedAgent(w *world) []fault {
	return ofProgram("kill-agent", "the agent of %s is killed", func(p *program) { p.restartAgent(true) })(w)
}
