//go:build (long || servers) && !race

package main

import (
	"context"
	"slices"
)

const (
	period     = 40
	runLength  = 3
	alertAfter = 4 * period
)

// byCron follows docs/guides/run-a-cron-job.md. Its pods are the hosts with the crontab.
type byCron struct {
	flags       []string
	hasDeadline bool

	isUnscheduled, hangs bool
	exitCode             int32

	ticks       []*process
	running     *process
	runSince    int
	worksUntil  int // the second by which the next run should have succeeded
	failedRuns  int
	unheardRuns int // whose outcome may not have reached journald
}

func (c *byCron) configure(l *life) {
	l.isManaged, l.isPatient, l.cron = true, true, c
	c.flags = []string{"--once-per", inSeconds(period).String()}
	if c.hasDeadline = l.tosses(); c.hasDeadline {
		c.flags = append(c.flags, "--alert-after", inSeconds(alertAfter).String())
	}
	if c.hasDeadline && l.tosses() {
		c.flags = append(c.flags, "--wait", "0")
	}
	l.note("%v", c.flags)
}

func (*byCron) sayGoodbye(*life, *pod) bool { return true }

func (c *byCron) report(l *life) {
	for i, host := range l.pods {
		if l.now()%period == i && !c.isUnscheduled {
			c.ticks = append(c.ticks, l.launch(host, func(ctx context.Context, l *life, p *pod, own *process) {
				own.run(ctx, l, p, slices.Clone(c.flags)...)
			}))
		}
	}
	switch i := slices.IndexFunc(c.ticks, func(p *process) bool { return p.works.Load() }); {
	case c.running == nil && i >= 0:
		c.running, c.runSince = c.ticks[i], l.now()
	case c.running == nil:
	case !c.running.works.Load():
		c.endRun(l, false)
	case !c.hangs && l.now() >= c.runSince+runLength:
		c.running.exits <- c.exitCode
		c.endRun(l, c.exitCode == 0)
	}
}

func (c *byCron) endRun(l *life, isSuccess bool) {
	l.note("a run succeeds: %t", isSuccess)
	switch c.running, c.worksUntil = nil, 0; {
	case !isSuccess:
		c.failedRuns++
	case l.journald == nil:
		c.unheardRuns, c.worksUntil = c.unheardRuns+1, l.now()+1
	default:
		c.worksUntil = l.now() + period + interval
	}
}

func (c *byCron) episodes() []episode {
	// The next tick comes within a period, and the one after it gives up two periods later.
	const twoTicksGiveUp = 3 * period
	all := []episode{
		{"the runs fail", func(l *life) {
			c.exitCode = 1
			l.expectPageAfter(period + runLength)
			c.exitCode = 0
		}},
		{"a run hangs", func(l *life) {
			c.hangs = true
			l.expectPageAfter(max(period+twoTicksGiveUp, alertAfter))
			c.hangs = false
		}},
		{"one host lacks the interpreter", func(l *life) {
			l.pods[0].cannotStart = len(l.pods) > 1
			l.pass(3 * period)
			l.pods[0].cannotStart = false
		}},
		{"all hosts lack the interpreter", func(l *life) {
			l.forEachPod(func(p *pod) { p.cannotStart = true })
			l.expectPageAfter(2 * period)
			l.forEachPod(func(p *pod) { p.cannotStart = false })
		}},
		{"a forgotten pause", func(l *life) {
			l.order("pause", l.group)
			l.expectPageAfter(twoTicksGiveUp)
			l.order("resume", l.group)
		}},
		{"a forgotten exclusion", func(l *life) {
			l.forEachPod(func(p *pod) { l.order("exclude", l.group, p.name) })
			l.expectPageAfter(twoTicksGiveUp)
			l.forEachPod(func(p *pod) { l.order("include", l.group, p.name) })
		}},
		{"a retirement", func(l *life) {
			c.isUnscheduled = true
			l.retire("uninstalled")
			l.passBetween(2*period, alertAfter+period)
			l.announceEnd()
			l.pass(alertAfter - noticedWithin)
			l.end, c.isUnscheduled = "", false
		}},
	}
	if c.hasDeadline {
		all = append(all, episode{"a lost crontab", func(l *life) {
			c.isUnscheduled = true
			l.expectPageAfter(alertAfter + runLength)
			c.isUnscheduled = false
		}})
	}
	return all
}

// expectPageAfter is for a fault with a delay of its own, which only counts while journald hears the ticks.
func (l *life) expectPageAfter(seconds int) {
	for l.pass(seconds + interval); !l.rings && !l.wasUpFor(seconds+interval); {
		l.pass(1)
	}
	l.expect(l.rings, "a job without a success pages nobody")
}

func (c *byCron) judgeFailedRuns(l *life) {
	counted, unsure := l.figures(0, l.now()).FailedRuns, c.unheardRuns
	l.expect(counted >= c.failedRuns && counted <= c.failedRuns+unsure, "report has %d failed runs of %d", counted, c.failedRuns)
}
