package search

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// fault is one thing that can go wrong.
type fault struct {
	name string
	text string // in which REQUEST stands for that of the next step

	// fits reports whether it is tried between two steps. The first is nil if time has just jumped. A fault
	// is not tried again after a step that it can't depend on, since the outcome would be the same.
	fits   func(last, due *step) bool
	inject func(due *step)

	isJournalds bool // so it may delay a page, but does not begin the wait for it anew
}

func newFault(name, text string, fits func(last, due *step) bool, inject func(due *step)) fault {
	return fault{name: name, text: text, fits: fits, inject: inject}
}

// faultKind returns the faults of one kind in a world, such as one for each replica.
type faultKind func(*world) []fault

// only keeps the faults that concern one node.
func only(node string, kind faultKind) faultKind {
	return func(w *world) []fault {
		suffix := "-" + w.node(node).name
		return slices.DeleteFunc(kind(w), func(f fault) bool { return !strings.HasSuffix(f.name, suffix) })
	}
}

func isArrival(_, due *step) bool { return due.kind == arrival }

func isAnswer(_, due *step) bool { return due.kind == answer && due.request != nil }

func lateRequest(d time.Duration) faultKind { return late("late-", "REQUEST", d, isArrival) }

func lateAnswer(d time.Duration) faultKind {
	return late("slow-answer-", "the answer to REQUEST", d, isAnswer)
}

func late(name, what string, d time.Duration, fits func(_, _ *step) bool) faultKind {
	return func(w *world) []fault {
		return []fault{newFault(fmt.Sprint(name, d), fmt.Sprint(what, " is delayed by ", d), fits, func(due *step) {
			w.remove(due)
			w.resend(due, d, "late")
		})}
	}
}

func repeatedRequest(d time.Duration) faultKind {
	return func(w *world) []fault {
		return []fault{newFault(fmt.Sprint("repeat-", d), fmt.Sprint("REQUEST is repeated after ", d), isArrival, func(due *step) {
			twin := *due.request
			twin.isAbandoned = func() bool { return true }
			w.resend(twin.arrival(), d, "again")
		})}
	}
}

func (w *world) resend(arrival *step, d time.Duration, how string) {
	w.note(arrival.request.sender.name, arrival.text+how, uint64(d))
	run := arrival.run
	arrival.text, arrival.preemptedAt = arrival.text+" "+how, 0
	arrival.run = func() {
		w.disturbFor(0)
		run()
	}
	arrival.request.sender.holdUpFor(d)
	w.after(d, arrival)
}

func unansweredRequest(w *world) []fault {
	return []fault{newFault("unanswered", "the answer to REQUEST is lost", isAnswer, func(due *step) {
		w.remove(due)
		w.note(due.actor.name, due.text+" lost", 0)
		due.request.sender.holdUpFor(15 * time.Second) // the longest timeout of a client
	})}
}

// ofReplica returns a fault for each running replica. It is tried after each of that replica's own steps.
func ofReplica(name, text string, inject func(*replica)) faultKind {
	return func(w *world) (faults []fault) {
		for _, n := range w.nodes {
			fits := func(last, _ *step) bool {
				r := n.replica
				return r != nil && r.isUp() && r.canWork() && (last == nil || last.kind == scripted || last.actor == &r.process)
			}
			faults = append(faults, newFault(name+"-"+n.name, fmt.Sprintf(text, n.name), fits, func(*step) {
				w.note(n.name, name, 0)
				inject(n.replica)
			}))
		}
		return faults
	}
}

func killedReplica(w *world) []fault { return ofReplica("kill", "%s is killed", (*replica).kill)(w) }

func restartedReplica(w *world) []fault {
	return ofReplica("restart", "%s is killed, and will be restarted", func(r *replica) {
		r.kill()
		w.startLater(r.node, 2*time.Second)
	})(w)
}

// comeback starts a dead replica again under its name.
func comeback(d time.Duration) faultKind {
	return func(w *world) (faults []fault) {
		for _, n := range w.nodes {
			isDue := false
			fits := func(last, _ *step) bool { return last == nil && n.replica != nil && n.replica.isDead && !isDue }
			faults = append(faults, newFault("comeback-"+n.name, fmt.Sprint(n.name, " will start again in ", d), fits, func(*step) {
				w.note(n.name, "comeback", 0)
				isDue = true
				w.startLater(n, d)
			}))
		}
		return faults
	}
}

func frozenReplica(d time.Duration) faultKind {
	return ofReplica(fmt.Sprint("freeze-", d), "%s is frozen for "+d.String(), func(r *replica) { r.freeze(d) })
}

// lostLink drops what a replica sends. A request that is on its way already arrives when the link is back, since TCP retransmits it.
func lostLink(d time.Duration) faultKind {
	return ofReplica(fmt.Sprint("cut-", d), "%s loses its link to journald for "+d.String(), func(r *replica) {
		r.isCutOff = true
		for _, p := range slices.Clone(r.world.pending) {
			if p.kind == arrival && p.request.sender == r {
				r.world.remove(p)
				r.world.resend(p, d+offBeat, "late")
			}
		}
		r.holdUpFor(d)
		r.world.after(d, &step{kind: scripted, text: r.name + " can reach journald again", run: func() {
			r.isCutOff = false
			r.world.disturbFor(0)
		}})
	})
}

// redeployment shuts all replicas down, and starts them again one by one.
func redeployment(d time.Duration) faultKind {
	return func(w *world) []fault {
		fits := func(last, _ *step) bool {
			return last == nil && !slices.ContainsFunc(w.nodes, func(n *node) bool { return !n.isRunning() })
		}
		return []fault{newFault(fmt.Sprint("redeploy-", d), fmt.Sprint("all replicas shut down for ", d), fits, func(*step) {
			for i, n := range w.nodes {
				w.note(n.name, "redeployed", 0)
				n.replica.stop()
				w.startLater(n, d+time.Duration(i)*time.Second)
			}
		})}
	}
}

func (w *world) startLater(n *node, d time.Duration) {
	w.disturbFor(d)
	w.after(d, &step{kind: scripted, text: n.name + " starts again", run: func() { w.startReplica(n) }})
}

// failingCheck is tried once in each round, since a replica notices it only with its next check.
func failingCheck(w *world) (faults []fault) {
	for _, n := range w.nodes {
		fits := func(last, _ *step) bool { return last == nil && !n.isSick.Load() }
		faults = append(faults, newFault("fail-"+n.name, "the disk of "+n.name+" fills up", fits, func(*step) { w.sicken(n, true) }))
	}
	return faults
}

func passingCheck(w *world) (faults []fault) {
	for _, n := range w.nodes {
		fits := func(last, _ *step) bool { return last == nil && n.isSick.Load() }
		faults = append(faults, newFault("pass-"+n.name, "the disk of "+n.name+" is cleared", fits, func(*step) { w.sicken(n, false) }))
	}
	return faults
}

func (w *world) sicken(n *node, isSick bool) {
	w.note(n.name, fmt.Sprint("sick ", isSick), 0)
	if !n.isSick.Swap(isSick) {
		n.sickSince = time.Now()
	}
}

// after fits when time has jumped, and after each step of a kind.
func after(k kind) func(last, due *step) bool {
	return func(last, _ *step) bool { return last == nil || last.kind == scripted || last.kind == k }
}

func rebuiltStore(w *world) []fault {
	if w.route.isManaged {
		return nil
	}
	return []fault{newFault("rebuild", "the store of the locks is rebuilt", after(locking), func(*step) {
		for _, l := range w.locks {
			l.rebuild()
		}
	})}
}

// erasedEntries is also tried before each write and append, which the event of the watch then races.
func erasedEntries(w *world) []fault {
	fits := func(last, due *step) bool {
		return len(w.target.Show().Entries) > 0 && (after(writing)(last, due) || due.kind == writing || due.kind == appending)
	}
	return []fault{newFault("erase", "somebody erases the entries of the target", fits, func(*step) {
		w.erase()
	})}
}

func (w *world) erase() {
	w.target.Change(func(s *sim.State) { clear(s.Entries) })
	w.targetChanged(nil)
}

// restoredBackend takes back the last change of the target's entries. Its revisions are lower from then on, and its watch starts anew.
func restoredBackend(w *world) []fault {
	fits := func(last, _ *step) bool { return last == nil && len(w.backups) > 1 && w.target.Base > 0 }
	return []fault{newFault("restore-backend", "the target's backend is restored from a backup", fits, func(*step) {
		saved := w.backups[len(w.backups)-2]
		w.target.Base = 0
		w.target.Change(func(s *sim.State) { s.Sequence, s.Entries = saved.Sequence, maps.Clone(saved.Entries) })
		w.targetChanged(nil)
	})}
}

// deletedObject is tried before each write, which then finds no fence.
func deletedObject(w *world) []fault {
	fits := func(_, due *step) bool { return w.target.Show().Sequence != 0 && due.kind == writing }
	return []fault{newFault("delete", "somebody deletes the object of the target", fits, func(*step) {
		w.target.Drop()
		w.targetChanged(nil)
	})}
}

// lostWrite times out before it has reached the backend.
func lostWrite(w *world) []fault {
	fits := func(_, due *step) bool { return due.kind == writing && !w.losesWrite }
	return []fault{newFault("lose-write", "the next write to the target is lost", fits, func(*step) {
		w.note("target", "loses a write", 0)
		w.losesWrite = true
	})}
}

// failingBackend fails all writes for a time, while its watch goes on.
func failingBackend(d time.Duration) faultKind {
	return func(w *world) []fault {
		var until time.Time
		fits := func(last, _ *step) bool { return last == nil && time.Now().After(until) }
		return []fault{newFault("fail-backend", fmt.Sprint("the target's backend fails all writes for ", d), fits, func(*step) {
			w.note("target", "fails", 0)
			w.disturbFor(d)
			until = time.Now().Add(d)
			w.target.Refuse(errors.New("the backend is unavailable"))
			w.soon(d, "the target's backend works again", func() { w.target.Refuse(nil) })
		})}
	}
}

// Operators' commands are checked against the view, so they are tried after each of its changes.

// slow makes the append that follows a command, or a change of the target, wait until nothing else can happen.
func slow(command faultKind) faultKind {
	return func(w *world) []fault {
		faults := command(w)
		for i, f := range faults {
			faults[i] = newFault("slow-"+f.name, f.text, f.fits, func(due *step) {
				f.inject(due)
				if next, _ := w.next(); next != nil && next != due && next.kind == appending {
					w.preempt(next)
				}
			})
		}
		return faults
	}
}

func forget(w *world) (faults []fault) {
	for _, l := range w.locks {
		faults = append(faults, newFault("forget-"+l.component, "an operator runs forget "+l.component, after(delivery), func(*step) {
			w.forget(l)
		}))
	}
	return faults
}

func (w *world) forget(l *lock) {
	order := &journal.Withdraw{Ends: true, Actor: "alice", Reason: "retired"}
	w.active.projector.Read(func(v *view.View) { // as the command does
		if c := v.Component(group, l.component); c != nil && c.Term != nil {
			order.Session = c.Term.Session
		} else if c != nil && c.Leader() != nil {
			order.Session = c.Leader().Session
		}
	})
	w.command(l.component, order, func() {})
}

func transfer(w *world) (faults []fault) {
	l := w.locks[0]
	for _, n := range w.nodes {
		text := fmt.Sprintf("an operator runs transfer %s --to %s", l.component, n.name)
		faults = append(faults, newFault("transfer-"+n.name, text, after(delivery), func(*step) {
			w.command(l.component, &journal.Transfer{To: n.name, Order: journal.Order{Actor: "alice", Reason: "maintenance"}}, func() {})
		}))
	}
	return faults
}

func exclude(w *world) (faults []fault) {
	for _, n := range w.nodes {
		fits := func(last, due *step) bool { return !n.isExcluded && after(delivery)(last, due) }
		faults = append(faults, newFault("exclude-"+n.name, "an operator runs exclude "+n.name, fits, func(*step) {
			w.exclude(n)
		}))
	}
	return faults
}

func (w *world) exclude(n *node) {
	order := &journal.Exclude{Candidate: n.name, Order: journal.Order{Actor: "alice", Reason: "maintenance"}}
	w.command("", order, func() { n.isExcluded, n.excludedAt = true, w.decisions })
}

func (w *world) command(component string, data journal.Data, accepted func()) {
	s, ctx := w.active.service, w.active.ctx
	e := journal.Event{ID: uuid.NewString(), Source: "operator/alice", Group: group, Component: component, Data: data}
	e.Time = time.Now().UTC()
	givenAt := w.decisions
	w.judge.isCommanded = true
	w.tasks.Go(func() {
		_, err := s.Order(ctx, &service.Batch{Events: []journal.Event{e}}, service.Wait{Until: service.WaitApplied, Timeout: time.Minute})
		w.post(nil, func() {
			if err != nil {
				w.tell("The command fails: %v", err)
				problem, ok := errors.AsType[*api.Error](err)
				w.isPointless = w.deviatedAt == givenAt && ok && len(problem.Events) == 0 && problem.Status < 500
				return
			}
			accepted()
		})
	})
}
