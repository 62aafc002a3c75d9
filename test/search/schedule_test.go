package search

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"testing/synctest"
	"time"
)

// stepTime is the virtual time that a step takes. It is a prime, so that timers of different steps never expire together.
const stepTime = 1_000_003 * time.Nanosecond

// offBeat keeps timers apart that would otherwise expire together in one process, and so race.
const offBeat = stepTime / 7

// process is a replica or an instance of journald. A frozen one takes no steps until it continues, and a dead one takes none.
type process struct {
	name             string
	isFrozen, isDead bool
}

// kind classifies a step. Of the steps that become possible together, the lowest kind goes first.
type kind int

const (
	internal kind = iota // a process reacts by itself, which takes no time and offers no choice
	scripted
	locking
	arrival
	heartbeat
	appending
	delivery
	writing
	answer
)

// step is an action that waits at a gate until the scheduler lets it happen.
type step struct {
	kind    kind
	text    string
	actor   *process // may be nil
	source  *process // of an answer, which also waits while that is frozen; may be nil
	run     func()
	isVoid  func() bool // it is dropped once this is true; may be nil
	rank    int         // orders steps of one kind
	request *request    // of an arrival or an answer

	since, preemptedAt int // numbers of decisions
}

// subject names the step's request, if it has one.
func (s *step) subject() string {
	if s.request == nil {
		return ""
	}
	return s.request.text
}

// deviation is a fault or a preemption, in place of the step that would have been next.
type deviation struct {
	decision int32
	fault    int32  // an index into the world's faults, or preemption
	history  uint32 // the checksum of all earlier steps, which a replay must match
}

const preemption = -1

// scheduler lets one step happen at a time, and waits until all goroutines are blocked before it takes the next.
//
// By default the newest step goes first, so that a request runs to its end as a thread would. A preempted step
// waits until nothing else can happen. Time jumps to the next deadline only when no step is left, which ends a round.
type scheduler struct {
	ctx   context.Context
	tasks sync.WaitGroup
	began time.Time

	mu       sync.Mutex // all other state belongs to the goroutine that plays the schedule
	incoming []*step
	wake     chan struct{}

	pending   []*step
	decisions int
	history   uint32
	narrative *narrative // nil during the search
}

// add offers a step. Any goroutine may call it.
func (s *scheduler) add(next *step) {
	s.mu.Lock()
	s.incoming = append(s.incoming, next)
	s.mu.Unlock()
	signal(s.wake)
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// post runs f on the scheduler's goroutine, as soon as the actor can.
func (s *scheduler) post(actor *process, f func()) { s.add(&step{actor: actor, run: f}) }

// after offers a step when some time has passed.
func (s *scheduler) after(d time.Duration, next *step) *time.Timer {
	return time.AfterFunc(d, func() { s.add(next) })
}

// pass is a gate: it blocks the calling goroutine until the step has run, and drops the step if ctx ends first.
func (s *scheduler) pass(ctx context.Context, next *step) error {
	done, run := make(chan struct{}), next.run
	next.isVoid = func() bool { return ctx.Err() != nil }
	next.run = func() {
		if run != nil {
			run()
		}
		close(done)
	}
	s.add(next)
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// next returns the step that is due, and whether another one could go first. It returns nil at the end of a round.
func (s *scheduler) next() (due *step, hasRival bool) {
	for {
		synctest.Wait()
		possible := s.possibleSteps()
		if len(possible) == 0 {
			return nil, false
		}
		if first := slices.MinFunc(possible, compareReactions); first.kind == internal {
			s.remove(first)
			first.run()
			continue
		}
		return slices.MinFunc(possible, compareSteps), len(possible) > 1
	}
}

func (s *scheduler) possibleSteps() (possible []*step) {
	s.mu.Lock()
	for _, p := range s.incoming {
		p.since = s.decisions
	}
	s.pending, s.incoming = append(s.pending, s.incoming...), s.incoming[:0]
	s.mu.Unlock()

	s.pending = slices.DeleteFunc(s.pending, func(p *step) bool {
		return (p.actor != nil && p.actor.isDead) || (p.isVoid != nil && p.isVoid())
	})
	for _, p := range s.pending {
		if (p.actor == nil || !p.actor.isFrozen) && (p.source == nil || !p.source.isFrozen) {
			possible = append(possible, p)
		}
	}
	return possible
}

// compareReactions puts internal steps first. Those without a rank or a text keep their order.
func compareReactions(a, b *step) int {
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.rank, b.rank), cmp.Compare(a.text, b.text))
}

// compareSteps does not depend on the order in which goroutines have reached their gates.
func compareSteps(a, b *step) int {
	return cmp.Or(cmp.Compare(a.preemptedAt, b.preemptedAt), cmp.Compare(b.since, a.since),
		cmp.Compare(a.kind, b.kind), cmp.Compare(a.rank, b.rank), cmp.Compare(a.text, b.text))
}

func (s *scheduler) remove(done *step) {
	s.pending = slices.DeleteFunc(s.pending, func(p *step) bool { return p == done })
}

// decide begins the next decision, which is about a step that is due.
func (s *scheduler) decide(due *step) {
	s.decisions++
	s.history = checksum(s.history, due)
}

func checksum(before uint32, next *step) uint32 {
	return crc32.Update(before, crc32.IEEETable, []byte(next.text))
}

func (s *scheduler) take(due *step) {
	s.remove(due)
	due.run()
	<-time.After(stepTime)
}

func (s *scheduler) preempt(due *step) {
	due.preemptedAt = s.decisions
	s.tell("PREEMPTION: everything else goes on before %s", due.text)
}

// idle lets time jump until a step is offered.
func (s *scheduler) idle(atMost time.Duration) {
	select {
	case <-s.wake: // for a step that is known
	default:
	}
	timer := time.NewTimer(atMost)
	defer timer.Stop()
	select {
	case <-s.wake:
	case <-timer.C:
	}
}

func (s *scheduler) tell(format string, args ...any) {
	if s.narrative != nil {
		s.narrative.add(time.Since(s.began), fmt.Sprintf(format, args...))
	}
}
