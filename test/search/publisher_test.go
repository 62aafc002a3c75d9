package search

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/journal"
)

// publisher sends the events of docs/reference/api.md, and neither joins nor sends heartbeats. Against the advice there it
// does not wait for one request before it sends the next, so a revoke can overtake its grant. It takes no orders.
type publisher struct {
	*replica
	namesPredecessor bool
	repeats          bool // its grant
	sent             int
}

func singleEvents(r *replica) client { return (&publisher{replica: r}).start() }
func chainedEvents(r *replica) client {
	return (&publisher{replica: r, namesPredecessor: true}).start()
}

func repeatedEvents(r *replica) client { return (&publisher{replica: r, repeats: true}).start() }

func (p *publisher) start() client {
	p.contendForAll()
	return p
}

func (p *publisher) won(t *term) {
	grant := &journal.Grant{Candidate: p.name, Session: t.session, Lock: t.revision}
	if p.namesPredecessor && t.predecessor != nil {
		grant.Follows = t.predecessor.session
	}
	p.publish(t, grant, &journal.Confirm{Session: t.session, Candidate: p.name, Address: p.name + ":80", Attempt: 1})
	if p.repeats {
		isVoid := func() bool { return p.believes[t.lock] != t }
		text := p.name + " repeats its grant" // in a step, so that a successor's grant never has the same time
		p.world.after(2*reportEvery, &step{kind: locking, text: text, actor: &p.process, isVoid: isVoid, run: func() { p.won(t) }})
	}
}

func (p *publisher) lost(t *term) {
	p.release(t.lock)
	p.publish(t, &journal.Revoke{Session: t.session, Candidate: p.name, Reason: "lost"})
	p.contend(t.lock, !p.isStopping)
}

func (p *publisher) stop() {
	for _, l := range p.node.locks {
		p.contend(l, false)
		p.letGo(l)
	}
}

// publish repeats the events with their ids until they are stored.
func (p *publisher) publish(t *term, all ...journal.Data) {
	events := make([]journal.Event, len(all))
	for i, data := range all {
		p.sent++
		events[i] = journal.Event{
			ID: fmt.Sprint(p.incarnation, "-", p.sent), Source: "candidate/" + p.name, Time: time.Now().UTC(),
			Group: group, Component: t.lock.component, Data: data,
		}
	}
	c := &connection{replica: p.replica}
	p.world.tasks.Go(func() {
		for range retry.Backoff(p.ctx, time.Second, reportEvery) {
			ctx, cancel := context.WithTimeout(p.ctx, requestTimeout)
			_, err := c.Append(ctx, events...)
			if cancel(); err == nil {
				return
			}
		}
	})
}
