package service

import (
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// maxNewGroupsPerMinute is the maximum number of groups that a sender can create
// in a minute. The view keeps each group for long.
const maxNewGroupsPerMinute = 1000

// groupLimiter limits the rate at which groups are created. Any event with a
// new group name creates one, so a faulty client that generates names could
// otherwise quickly exhaust the memory.
//
// It counts in fixed windows of one minute, for each identity on this instance.
// Without identities all clients count as one. Events for existing groups are never limited. It is safe for
// concurrent use.
type groupLimiter struct {
	projector *projector.Projector

	mu sync.Mutex
	// knownGroups holds the groups that were found in the view, and those that
	// were admitted and may not have reached it yet.
	knownGroups map[string]struct{}
	created     map[string]int // new groups in this window, by sender
	windowStart time.Time
}

func newGroupLimiter(p *projector.Projector) *groupLimiter {
	return &groupLimiter{projector: p, knownGroups: map[string]struct{}{}}
}

// admit counts the new groups that the events name. If they do not all fit into
// the current window, it counts none and returns a 429.
func (l *groupLimiter) admit(sender string, events []journal.Event, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	var newNames map[string]struct{}
	for i := range events {
		name := events[i].Group
		if _, known := l.knownGroups[name]; known || l.rememberIfInView(name) {
			continue
		}
		if newNames == nil {
			newNames = map[string]struct{}{}
		}
		newNames[name] = struct{}{}
	}
	if len(newNames) == 0 {
		return nil
	}

	if now.Sub(l.windowStart) >= time.Minute {
		l.windowStart, l.created = now, map[string]int{}
		clear(l.knownGroups) // the view has them by now, or has delisted them
	}
	if l.created[sender]+len(newNames) > maxNewGroupsPerMinute {
		problem := api.NewError(http.StatusTooManyRequests, "too-many-groups",
			fmt.Sprintf("more than %d new groups "+
				"would be created within a minute; nothing was stored; check the names of the groups, or wait",
				maxNewGroupsPerMinute))
		problem.RetryAfter = max(l.windowStart.Add(time.Minute).Sub(now), time.Second)
		return problem
	}

	l.created[sender] += len(newNames)
	for name := range newNames {
		l.knownGroups[name] = struct{}{}
	}
	return nil
}

// rememberIfInView reports whether the view has the group. It caches a hit in
// l.knownGroups, so that later events need not lock the view. The caller must
// hold l.mu.
func (l *groupLimiter) rememberIfInView(name string) (known bool) {
	l.projector.Read(func(v *view.View) { known = v.Group(name) != nil })
	if known {
		l.knownGroups[name] = struct{}{}
	}
	return known
}
