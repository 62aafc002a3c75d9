//go:build !race

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
)

// A life counts in seconds.
const (
	interval      = 5  // between two reports
	lockLife      = 15 // until the lock of a dead holder is free
	staleAfter    = 30 // and also leaderlessAfter
	noticedWithin = staleAfter + 4*interval
)

// connection is the way in which journald learns of a service.
type connection interface {
	configure(*life)
	// report is called each second.
	report(*life)
	// sayGoodbye is called for a pod that stops in order, and reports whether journald will learn of that.
	sayGoodbye(*life, *pod) bool
}

type pod struct {
	name        string
	cannotStart bool // it wins the lock, but never confirms
	hasGivenUp  bool
}

// moment is the truth about one second.
type moment struct {
	leader     string // the pod that clients can use
	isWanted   bool   // or nobody has told journald otherwise
	isUp       bool   // journald
	isPromised bool   // a page, if nobody leads

	lacksReports bool // the last holder has gone without a word, and nobody works in its place
}

// life is a service with one election.
type life struct {
	*site
	connection
	group, component string
	random           *rand.Rand
	play             func(*life)
	awaitSecond      func()

	truth      []moment
	handedOver []string // the pods whose last term journald must take for a handover
	drawn      []string // by the page, for each second
	story      strings.Builder
	rangAt     int // the last second with a critical alert
	hasFailed  bool

	pods             []*pod
	started          int
	end              string // how the service has ended; empty while it should run
	isEndUnannounced bool
	lacksReports     bool

	isManaged bool // the connection sets holder, and there is no lock
	holder    *pod
	revision  uint64 // of the lock
	freeAt    int
}

func (l *life) subject() string { return l.group + "/" + l.component }

func (l *life) now() int { return len(l.truth) }

func (l *life) note(format string, args ...any) {
	fmt.Fprintln(&l.story, time.Now().UTC().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

func (l *life) passBetween(least, most int) { l.pass(least + l.random.IntN(most-least+1)) }

func (l *life) pass(seconds int) {
	for end := l.now() + seconds; l.now() < end; {
		l.electAndReport()

		m := moment{isWanted: l.end == "" || l.isEndUnannounced, isPromised: l.end == "", isUp: l.journald != nil}
		if l.holder != nil && !l.holder.cannotStart {
			m.leader, l.lacksReports = l.holder.name, false
		}
		m.lacksReports = l.lacksReports
		if l.now() > 0 && m.leader != l.truth[l.now()-1].leader {
			l.note("the leader is %q", m.leader)
		}
		for l.awaitSecond(); !l.timeOf(l.now() + 1).After(time.Now()); { // a start of journald may take seconds
			l.truth = append(l.truth, m)
		}
		l.judgeThePager()
		if !m.isLed() && l.now() > interval && l.now()%(2*interval) == 0 {
			l.judgeTheRoute()
		}
	}
}

func (l *life) electAndReport() {
	next := slices.IndexFunc(l.pods, func(p *pod) bool { return !p.hasGivenUp })
	if !l.isManaged && l.holder == nil && l.now() >= l.freeAt && next >= 0 {
		l.holder = l.pods[next]
		l.revision++
	}
	l.report(l)
}

func (l *life) awaitLeader() {
	for waited := 0; l.holder == nil; waited++ {
		require.Less(l.t, waited, 600, "nobody is elected in %s", l.group)
		l.pass(1)
	}
}

func (l *life) start() *pod {
	l.started++
	p := &pod{name: fmt.Sprint("pod-", l.started)}
	l.pods = append(l.pods, p)
	return p
}

func (l *life) forEachPod(do func(*pod)) {
	for _, p := range slices.Clone(l.pods) {
		do(p)
	}
}

func (l *life) release() { l.holder, l.freeAt = nil, l.now()+1 }

// replace stops a pod in a rollout. A successor that waits for the lock may report before the pod has said goodbye.
func (l *life) replace(p *pod) {
	_, isGuarded := l.connection.(*byConfigMap) // which does not tell why an entry has gone
	if !isGuarded && l.holder == p && l.journald != nil && l.count(l.now()-lockLife, l.now(), moment.isAway) == 0 {
		switch l.connection.(type) {
		case *byLock, *byEvents:
			if l.random.IntN(2) == 0 {
				l.kill(p)
				l.freeAt = l.now()
				l.electAndReport()
			}
		}
		l.handedOver = append(l.handedOver, p.name)
	}
	l.stop(p)
}

func (l *life) stop(p *pod) {
	if !l.sayGoodbye(l, p) {
		l.isEndUnannounced, l.lacksReports = l.end != "", l.lacksReports || l.holder == p
	}
	if l.holder == p {
		l.release()
	}
	l.kill(p)
}

func (l *life) kill(p *pod) {
	l.pods = slices.DeleteFunc(l.pods, func(other *pod) bool { return other == p })
	if l.holder == p {
		l.holder, l.freeAt, l.lacksReports = nil, l.now()+lockLife, true
	}
}
