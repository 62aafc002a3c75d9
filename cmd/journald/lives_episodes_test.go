//go:build (long || servers) && !race

package main

import "slices"

// episode is a story that begins and ends with a working leader.
type episode struct {
	name string
	play func(*life)
}

// lifetime is the second after which no further episode begins.
const lifetime = 900

// playEpisodes plays those that suit the connection, in a random order.
func (l *life) playEpisodes() {
	all := l.episodes()
	for _, i := range l.random.Perm(len(all)) {
		if l.now() > lifetime {
			break
		}
		l.note("%s", all[i].name)
		l.passBetween(1, 10)
		l.awaitWork()
		all[i].play(l)
		l.settle()
	}
	l.rest()
}

// commonEpisodes can happen to every service.
var commonEpisodes = []episode{
	{"a rollout", func(l *life) {
		for _, old := range slices.Clone(l.pods) {
			l.start()
			l.passBetween(2, 8)
			l.replace(old)
			l.passBetween(2, 8)
		}
	}},
	{"the leader is killed", func(l *life) {
		l.kill(l.holder)
		l.passBetween(1, 20)
		l.start()
	}},
	{"a standby is killed", func(l *life) {
		standby := l.start()
		l.passBetween(10, 40)
		l.kill(standby)
		if l.passBetween(1, 60); l.tosses() {
			l.start()
		}
	}},
	{"a short restart", func(l *life) {
		l.stayAway(1 + l.random.IntN(12))
	}},
	{"a shutdown of a wanted service", func(l *life) {
		l.stayAway(pick(l.random, 25, 70, 130, 11*staleAfter))
	}},
	{"a retirement", func(l *life) {
		l.retire(pick(l.random, "scaled to zero", "uninstalled"))
		l.shutDown()
		l.passBetween(1, 80)
		l.announceEnd()
		l.install()
	}},
	{"a crash loop", func(l *life) { l.loop(1, pick(l.random, 2, 8, 15, 40)) }},
	{"a program that exits at once", func(l *life) { l.loop(0, 1) }},
	{"a crash loop before the confirmation", func(l *life) {
		l.forEachPod(l.kill)
		for range 3 + l.random.IntN(3) {
			p := l.start()
			p.cannotStart = true
			l.passBetween(15, 25)
			l.kill(p)
		}
		l.start()
	}},
	{"scaling up and down", func(l *life) {
		l.start()
		l.start()
		l.passBetween(1, 20)
		l.scaleToOne()
	}},
}

// electorEpisodes are for services with a lock of their own.
var electorEpisodes = []episode{
	{"the leader gives up and never contends again", func(l *life) {
		l.scaleToOne()
		stuck := l.holder
		stuck.hasGivenUp = true
		l.release()
		l.passBetween(20, 120)
		l.start()
		l.pass(interval)
		l.stop(stuck)
	}},
	{"the work is finished", func(l *life) {
		l.scaleToOne()
		l.retire("finished")
		l.forEachPod(l.stop)
		l.announceEnd()
		l.install()
	}},
}

// steeredEpisodes are for services that report their health and follow orders.
var steeredEpisodes = []episode{
	{"a few bad seconds", func(l *life) { l.sicken(3+l.random.IntN(10), l.pods...) }},
	{"the leader fails its check", func(l *life) { l.sicken(90, l.holder) }},
	{"all pods fail their check, and a restart does not help", func(l *life) {
		l.forEachPod(func(p *pod) { p.isSick.Store(true) })
		l.passBetween(20, 90)
		l.shutDown()
		l.passBetween(1, 20)
		l.sicken(70, l.start(), l.start())
	}},
	{"a forgotten pause", func(l *life) {
		l.order("pause", l.group)
		if l.tosses() {
			l.start()
			l.sicken(90, l.pods[:len(l.pods)-1]...)
		} else {
			l.shutDown()
			l.start()
			l.pass(90)
		}
		l.order("resume", l.group)
	}},
	{"a forgotten exclusion", func(l *life) {
		l.scaleToOne()
		leader, standby := l.holder, l.start()
		l.awaitNotice(2 * interval)
		l.order("exclude", l.group, standby.name)
		l.passBetween(interval, 30)
		pick(l.random, l.stop, l.kill)(leader)
		l.pass(90)
		l.order("include", l.group, standby.name)
	}},
}

func (l *life) install() {
	l.end, l.isEndUnannounced = "", false
	for range 1 + l.random.IntN(3) {
		l.start()
	}
	l.settle()
}

func (l *life) scaleToOne() {
	if l.holder == nil {
		l.awaitLeader()
	}
	l.forEachPod(func(p *pod) {
		if p != l.holder {
			l.stop(p)
		}
	})
}

// shutDown ends all pods, in an order and a manner that don't depend on what the owner wants.
func (l *life) shutDown() {
	killed := pick(l.random, 0, 0, 50, 100) // percent
	for len(l.pods) > 0 {
		switch p := pick(l.random, l.pods...); {
		case l.random.IntN(100) < killed:
			l.crash(p)
		case p == l.holder && !l.isManaged && l.tosses(): // it reports the free lock before its goodbye
			p.hasGivenUp = true
			l.release()
			l.pass(1)
			l.stop(p)
		default:
			l.stop(p)
		}
		l.pass(pick(l.random, 0, 0, 1, 4))
	}
}

// stayAway shuts a wanted service down. It returns with new pods, or under its old names as on virtual machines.
func (l *life) stayAway(seconds int) {
	old := slices.Clone(l.pods)
	l.shutDown()
	if l.pass(seconds); l.tosses() {
		l.start()
		return
	}
	for _, i := range l.random.Perm(len(old)) {
		l.restart(old[i])
	}
}

// retire is the owner's decision, of which journald knows nothing yet.
func (l *life) retire(end string) { l.end, l.isEndUnannounced = end, true }

// announceEnd runs `forget`, unless the connection has shown the end. That is refused while the leader seems to work.
func (l *life) announceEnd() {
	l.pass(1)
	for began := l.now(); l.isEndUnannounced && !l.hasFailed; l.pass(interval) {
		if l.journald == nil {
			continue
		}
		r := l.run("forget", l.group, "--all")
		l.note("forget exits with %d", r.code)
		l.isEndUnannounced = r.code != 0
		l.expect(r.code == 0 || l.now()-began < noticedWithin || !l.wasUpFor(noticedWithin), "forget is refused: %s", r.err)
	}
	l.awaitNotice(noticedWithin)
	l.lacksReports = false
	l.judgeTheCalm()
}

// failuresOfALoop returns the number of short terms that no rollout explains. The last shows only when the next begins.
func (l *life) failuresOfALoop() int {
	if _, isGuarded := l.connection.(*byConfigMap); isGuarded { // each process has a new name
		return 7
	}
	return 5
}

// loop deploys a program that exits some seconds after it has begun to lead, and that a supervisor starts again.
func (l *life) loop(code int32, seconds int) {
	l.scaleToOne()
	l.stop(l.holder)
	l.isLooping, l.isPatient = true, true
	for p, failures, began := l.start(), 0, l.now(); !l.hasFailed; p = l.restart(p) {
		l.awaitLeader()
		l.pass(seconds)
		l.exit(p, code)
		l.pass(interval)
		if failures++; !l.wasUpFor(l.now() - began) {
			failures, began = 0, l.now()
		}
		l.isPatient = l.isPatient && failures < l.failuresOfALoop()
		if l.now()-l.outageBegan() > 120 && (failures > l.failuresOfALoop() || failures == 0) {
			break
		}
	}
	l.isLooping = false
	l.start()
	l.awaitWork()
	l.isPatient = false
}

func (l *life) sicken(seconds int, pods ...*pod) {
	for _, p := range pods {
		p.isSick.Store(true)
	}
	l.pass(seconds)
	for _, p := range pods {
		p.isSick.Store(false)
	}
	l.pass(1)
}

func (l *life) order(args ...string) {
	for l.journald == nil {
		l.pass(1)
	}
	l.note("%v", args)
	l.must(append(args, "--reason", "maintenance")...)
}

// awaitNotice lets some seconds pass in which journald runs without a break.
func (l *life) awaitNotice(seconds int) {
	for l.pass(seconds); !l.wasUpFor(seconds); {
		l.pass(1)
	}
}

// settle waits until a leader has proved itself, so that the next episode is a story of its own.
func (l *life) settle() {
	l.awaitWork()
	for l.awaitNotice(trial + interval); l.rings && !l.hasFailed; {
		l.awaitWork()
	}
	l.awaitWork()
}

// rest waits until no finding is left, which the manual promises after ten times staleAfter.
func (l *life) rest() {
	for end := l.now() + 10*staleAfter; (l.journald == nil || len(l.findings()) > 0) && (l.now() < end || !l.wasUpFor(2*trial)); {
		l.pass(3 * interval)
	}
	l.judgeTheCalm()
}
