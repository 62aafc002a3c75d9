//go:build (long || servers) && !race

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/policy"
)

// A life counts in seconds.
const (
	interval        = 5  // between two reports
	lockLife        = 15 // until the lock of a dead holder is free
	leaderlessAfter = 30
	staleAfter      = 45 // as long as leaderlessAfter with the expiry of a lock
	trial           = 60 // for which a leader must last after a crash loop
	noticedWithin   = staleAfter + 4*interval
)

func inSeconds(n int) policy.Duration { return policy.Duration(time.Duration(n) * time.Second) }

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// connection is the way in which journald learns of a service.
type connection interface {
	configure(*life)
	episodes() []episode
	// report is called each second.
	report(*life)
	// sayGoodbye is called for a pod that stops in order, and reports whether journald will learn of that.
	sayGoodbye(*life, *pod) bool
}

type pod struct {
	name, incarnation string
	cannotStart       bool // it wins the lock, but never confirms
	hasGivenUp        bool
	standsBack        bool // as journald has told it
	isSick            atomic.Bool
}

// identity is what an observed lock shows.
func (p *pod) identity() string { return p.name + "_" + p.incarnation }

// moment is the truth about one second.
type moment struct {
	leader     string // the pod that clients can use
	holder     *pod   // of the lock, also if it has not confirmed
	works      bool   // a leader does not if it fails its check, or is about to crash again
	isWanted   bool   // or nobody has told journald otherwise
	isUp       bool   // journald
	isPromised bool   // a page, if nobody works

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

	truth                []moment
	handedOver           []string // the pods whose last term journald must take for a handover
	drawn                []string // by the page, for each second
	story                strings.Builder
	rings                bool // a critical alert is open
	rangSince, clearedAt int
	hasFailed            bool

	pods             []*pod
	started          int
	end              string // how the service has ended; empty while it should run
	isEndUnannounced bool
	lacksReports     bool
	isLooping        bool
	isPatient        bool    // the episode knows when its page is due
	cron             *byCron // nil for a service

	omitted []string // the optional fields that its requests lack

	isManaged bool // the connection sets holder, and there is no lock
	holder    *pod
	revision  uint64 // of the lock
	freeAt    int
}

func (l *life) subject() string { return l.group + "/" + l.component }

func (l *life) now() int { return len(l.truth) }

func (l *life) last() moment { return l.truth[l.now()-1] }

func (l *life) note(format string, args ...any) {
	fmt.Fprintln(&l.story, time.Now().UTC().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

func (l *life) tosses() bool { return pick(l.random, false, true) }

func (l *life) passBetween(least, most int) { l.pass(least + l.random.IntN(most-least+1)) }

func (l *life) pass(seconds int) {
	for end := l.now() + seconds; l.now() < end; {
		l.electAndReport()

		m := moment{isWanted: l.end == "" || l.isEndUnannounced, isPromised: l.end == "", isUp: l.journald != nil}
		if l.holder != nil && !l.holder.cannotStart {
			m.leader, l.lacksReports = l.holder.name, false
			hasLasted := l.now() > trial && l.truth[l.now()-trial].holder == l.holder
			m.works = !l.holder.isSick.Load() && (!l.isLooping || hasLasted)
		} else if l.cron != nil {
			m.works = l.now() < l.cron.worksUntil
		}
		m.holder, m.lacksReports = l.holder, l.lacksReports
		if l.now() > 0 && (m.leader != l.last().leader || m.works != l.last().works) {
			l.note("the leader is %q, and work is done: %t", m.leader, m.works)
		}
		for l.awaitSecond(); !l.timeOf(l.now() + 1).After(time.Now()); { // a start of journald may take seconds
			l.truth = append(l.truth, m)
		}
		l.judgeThePager()
		if !m.isLed() && l.cron == nil && l.now() > interval && l.now()%(2*interval) == 0 {
			l.judgeTheRoute()
		}
	}
}

func (l *life) electAndReport() {
	next := slices.IndexFunc(l.pods, func(p *pod) bool { return !p.hasGivenUp && !p.standsBack })
	if !l.isManaged && l.holder == nil && l.now() >= l.freeAt && next >= 0 {
		l.holder = l.pods[next]
		l.revision++
	}
	l.report(l)
}

func (l *life) awaitLeader() { l.await(moment.isLed) }

func (l *life) awaitWork() { l.await(moment.isWorking) }

func (l *life) await(holds func(moment) bool) {
	began := l.now()
	for l.pass(1); !holds(l.last()); l.pass(1) {
		require.Less(l.t, l.now()-began, 900, "nobody is elected in %s:\n%s", l.group, &l.story)
	}
}

func (l *life) start() *pod {
	l.started++
	return l.restart(&pod{name: fmt.Sprint("pod-", l.started)})
}

func (l *life) restart(old *pod) *pod {
	p := &pod{name: old.name, incarnation: uuid.NewString()}
	l.pods = append(l.pods, p)
	return p
}

// crash kills a pod that may just have won. With single events it first lives to repeat
// its grant, since a leader that has not promised signs of life owes none.
func (l *life) crash(p *pod) {
	_, mustRepeat := l.connection.(*byEvents)
	for mustRepeat && l.holder == p && l.count(0, l.now(), func(m moment) bool { return m.holder == p && m.isUp }) <= 2*interval {
		l.pass(1)
	}
	l.kill(p)
}

// exit ends a pod's program by itself.
func (l *life) exit(p *pod, code int32) {
	if c, ok := l.connection.(*byRun); ok {
		c.reportExit(p, code)
	} else if code != 0 {
		l.crash(p)
		return
	}
	l.stop(p)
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
	l.note("%s stops", p.name)
	if !l.sayGoodbye(l, p) {
		l.lacksReports = l.lacksReports || l.holder == p
	} else if l.end == "finished" && l.wasUpFor(noticedWithin) {
		l.isEndUnannounced = false
	}
	if l.holder == p {
		l.release()
	}
	l.kill(p)
}

func (l *life) kill(p *pod) {
	l.note("%s is gone", p.name)
	l.pods = slices.DeleteFunc(l.pods, func(other *pod) bool { return other == p })
	if l.holder == p {
		l.holder, l.freeAt, l.lacksReports = nil, l.now()+lockLife, true
	}
}
