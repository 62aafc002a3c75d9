//go:build (long || servers) && !race

package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// byConfigMap is a Flink without the plug-in, whose ConfigMap is a guarded target. It stands
// in for the adapter too, whose own tests show these observations on a real API server.
type byConfigMap struct {
	sim.Target

	mu        sync.Mutex
	shown     projector.Observation
	renewedAt time.Time // as the watch has seen it
	aliveAt   time.Time
	changed   chan projector.Observation
}

func (c *byConfigMap) configure(l *life) {
	l.component, l.configMaps[l.group] = "dispatcher", c
	c.shown.Component, c.shown.Revision = l.component, c.Change(func(*sim.State) {})
}

func (c *byConfigMap) Watch(ctx context.Context, report func(projector.Observation) error) error {
	changed := make(chan projector.Observation, 100)
	c.mu.Lock()
	changed <- projector.Observation{Gap: true}
	changed <- c.shown
	c.changed, c.renewedAt = changed, time.Now()
	c.mu.Unlock()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case o := <-changed:
			if err := report(o); err != nil {
				return err
			}
		}
	}
}

func (c *byConfigMap) report(l *life) {
	c.mu.Lock()
	defer c.mu.Unlock()
	next, isReleased := c.shown, l.holder == nil && l.freeAt == l.now()+1 && time.Since(c.aliveAt) < interval*time.Second
	var lastRenewal time.Time
	switch p := l.holder; {
	case l.end == "finished" && len(l.pods) == 0:
		next.Holder, next.Entry, next.Deleted = "", nil, true
	case p != nil:
		if next.Holder != "" && next.Holder != p.identity() {
			lastRenewal = c.aliveAt
		}
		c.aliveAt = time.Now()
		if next.Holder, next.Deleted, c.renewedAt = p.identity(), false, time.Now(); !p.cannotStart {
			next.Entry = &journal.LeaderInfo{Session: fmt.Sprint("s", l.revision), Address: p.name + ":80"}
		}
	case isReleased:
		next.Holder, next.Entry = "", nil
	case time.Since(c.renewedAt) >= lockLife*time.Second:
		next.Holder, lastRenewal = "", c.aliveAt
	}
	if next.Holder == c.shown.Holder && next.Entry.Equal(c.shown.Entry) && next.Deleted == c.shown.Deleted {
		return
	}
	next.Revision = c.Change(func(s *sim.State) { s.Set(next.Component, next.Entry); s.Holder = next.Holder })
	c.shown, next.LastRenewal = next, lastRenewal
	if c.changed != nil {
		c.changed <- next
	}
}

func (*byConfigMap) episodes() []episode { return slices.Concat(commonEpisodes, electorEpisodes) }

func (*byConfigMap) sayGoodbye(*life, *pod) bool { return true }

func (c *byConfigMap) LastRenewal(string) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.aliveAt
}
