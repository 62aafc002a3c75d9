package search

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal"
)

// campaigner runs the loop of docs/guides/lead-from-code.md, on the route campaign.
type campaigner struct {
	poller
	cursor   string
	work     *term // that runs or is stopping, or nil
	epoch    journal.Epoch
	deadline time.Time
	isEnding bool // that work is stopping
}

func campaign(r *replica) client {
	c := &campaigner{poller: poller{replica: r}}
	c.campaign()
	return c
}

func (*campaigner) won(*term)  {}
func (*campaigner) lost(*term) {}

func (c *campaigner) stop() {
	c.turn++
	c.world.locks[0].end(c.work)
	c.work = nil
	c.resign()
}

func (c *campaigner) campaign() {
	l, sent := c.world.locks[0], time.Now()
	state := protocol.Campaign{Candidate: c.name, Incarnation: c.incarnation, Address: c.name + ":80", Cursor: c.cursor, WaitMs: 5000}
	q := &request{text: c.name + "'s campaign"}
	if c.work != nil {
		state.Epoch, q.text = c.epoch, fmt.Sprintf("%s as the leader (term %d)", q.text, c.work.number)
	}
	if c.node.isSick.Load() {
		state.Unhealthy = fullDisk
	}
	q.serve = func(ctx context.Context, s *service.Service) (any, error) {
		return s.Campaign(ctx, service.Key{Group: group, Component: l.component}, new(state))
	}
	c.ask(q, time.Duration(state.WaitMs)*time.Millisecond+1500*time.Millisecond, func(answer any) {
		if answer == nil {
			c.then(time.Second, c.campaign)
			return
		}
		a := answer.(*protocol.CampaignResult)
		c.cursor = a.Cursor
		c.workUntil(sent.Add(time.Duration(a.ValidForMs)*time.Millisecond), a.Epoch)
		c.then(time.Duration(a.AskAgainInMs)*time.Millisecond, c.campaign)
	})
}

func (c *campaigner) workUntil(deadline time.Time, epoch journal.Epoch) {
	w := c.world
	if c.deadline = deadline; c.work == nil && time.Now().Before(deadline) {
		c.work, c.epoch, c.isEnding = w.judge.beginWork(c.replica, epoch), epoch, false
	}
	t := c.work
	isVoid := func() bool { return c.work == nil || c.work != t || c.isEnding || !c.deadline.Equal(deadline) }
	w.after(time.Until(deadline), &step{actor: &c.process, isVoid: isVoid, run: func() {
		c.isEnding = true
		w.judge.noteOrderToStop(t)
		stop := &step{actor: &c.process, isVoid: func() bool { return c.work != t }, run: func() {
			w.tell("%s has stopped its work", c.name)
			t.lock.end(t)
			c.work = nil
		}}
		if left := time.Until(deadline.Add(stopTime)); left > 0 {
			w.after(left, stop)
		} else {
			stop.run() // it was frozen, and looks at its deadline before it works on
		}
	}})
}
