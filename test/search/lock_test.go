package search

import (
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
)

const (
	firstRevision = 40 // a rebuilt store begins below it

	lockTimeout = 10 * time.Second // after which the lock of a killed or frozen replica is free
	noticeDelay = 3 * time.Second  // for which a replica that continues after a freeze still believes in its lock
)

// term is one holding of a lock, or the work of a managed leader, as it really was.
type term struct {
	lock    *lock
	replica *replica
	number  uint64 // rises with each holder
	session string
	since   time.Time

	revision     *journal.Lock
	store        int  // the number of times that the lock's store had been rebuilt
	hasEndedSick bool // its holder let go while it was unhealthy

	// For the exceptions. The numbers are those of the scheduler's decisions.
	isClaimedAfterItsEnd              bool
	wonAt, lastClaimArrived           int
	firstGrantStored, lastGrantStored int
}

func (t *term) String() string {
	if t.lock.route.isManaged {
		return fmt.Sprintf("%s in epoch %d", t.replica.name, t.number)
	}
	return fmt.Sprintf("%s in term %d", t.replica.name, t.number)
}

// lock is the truth about one component. In a managed election it has no store, and is held by those who work.
type lock struct {
	*world
	component  string
	holders    []*term // at most one of an external lock
	freeSince  time.Time
	last       *term
	isUnwanted bool // an operator has run forget since the last term began

	revision uint64
	store    int
	yields   int // of unhealthy holders, after which another replica has had its chance
}

// holder returns the newest term that has not ended, or nil.
func (l *lock) holder() *term {
	if len(l.holders) == 0 {
		return nil
	}
	return l.holders[len(l.holders)-1]
}

func (l *lock) begin(t *term) {
	waited := time.Since(l.freeSince) >= leaderlessAfter-reportEvery
	if l.last != nil && l.last.hasEndedSick && (l.last.replica.node != t.replica.node || waited) {
		l.yields++
	}
	t.since, l.last, l.holders, l.isUnwanted = time.Now(), t, append(l.holders, t), false
	l.note(l.component, t.replica.name, t.number)
	l.round.hasChanged = true
}

func (l *lock) end(t *term) {
	if !slices.Contains(l.holders, t) {
		return
	}
	l.note(l.component, "ended", t.number)
	t.hasEndedSick = t.replica.node.isSick.Load()
	l.holders, l.freeSince = slices.DeleteFunc(l.holders, func(h *term) bool { return h == t }), time.Now()
	l.round.hasChanged = true
	for _, n := range l.nodes {
		if n.replica != nil {
			l.offerTo(n.replica)
		}
	}
}

// offerTo lets a replica race for the lock, if it is free and the replica contends.
func (l *lock) offerTo(r *replica) {
	isVoid := func() bool { return l.holder() != nil || !r.contends[l] }
	if isVoid() || r.offers[l] != nil && slices.Contains(l.pending, r.offers[l]) {
		return
	}
	r.offers[l] = &step{kind: locking, actor: &r.process, rank: l.rank(r.node), isVoid: isVoid, text: r.name + " wins the lock of " + l.component}
	r.offers[l].run = func() { l.grant(r) }
	l.add(r.offers[l])
}

// rank lets the lock go round, but to unhealthy replicas first. A real lock knows nothing of health, so that is its worst case.
func (l *lock) rank(n *node) int {
	rank := slices.Index(l.nodes, n)
	if l.last != nil {
		rank = (rank + len(l.nodes) - slices.Index(l.nodes, l.last.replica.node) - 1) % len(l.nodes)
	}
	if n.isSick.Load() {
		rank -= len(l.nodes)
	}
	return rank
}

func (l *lock) grant(r *replica) {
	t := &term{lock: l, replica: r, number: 1, store: l.store, wonAt: l.decisions}
	if l.last != nil {
		t.number = l.last.number + 1
	}
	t.session = fmt.Sprint(l.component, "-", t.number)
	if l.revision++; !l.route.noRevisions {
		t.revision = &journal.Lock{Kind: "zk", Revision: l.revision}
	}
	l.begin(t)
	l.judge.terms[t.session], r.believes[l] = t, t
	r.client.won(t)
}

// expire frees the lock after a while, unless its holder has continued by then.
func (l *lock) expire(t *term) {
	r := t.replica
	isVoid := func() bool { return l.holder() != t || !(r.isDead || r.isFrozen) }
	l.after(lockTimeout, &step{kind: locking, isVoid: isVoid, text: "The lock of " + l.component + " expires", run: func() { l.take(t) }})
}

// take ends a term without its holder's consent.
func (l *lock) take(t *term) {
	r := t.replica
	notice := &step{kind: locking, actor: &r.process, text: r.name + " notices that it has lost the lock of " + l.component}
	notice.rank = len(l.nodes) // a standby wins first
	notice.isVoid, notice.run = func() bool { return r.believes[l] != t }, func() { r.letGo(l) }
	if r.isFrozen {
		l.post(&r.process, func() { l.after(noticeDelay, notice) })
	} else {
		l.add(notice)
	}
	r.contends[l] = false
	l.end(t)
}

// rebuild replaces the lock's store, whose revisions begin anew.
func (l *lock) rebuild() {
	l.revision, l.store = 0, l.store+1
	l.note(l.component, "rebuilt", 0)
	if t := l.holder(); t != nil {
		l.take(t)
	}
}
