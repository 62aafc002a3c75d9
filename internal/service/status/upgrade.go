package status

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/shell"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/view"
)

// New rules begin with a takeover, which only the active instance writes. So the instance that an
// admin asks passes the request on in its announcements, for as long as the admin waits. That outlasts
// a failover, and leaves no request behind that could finish an upgrade by surprise.

// MaxActorLength keeps a takeover small enough to be stored.
const MaxActorLength = 1024

// rollCallTime is the time in which every running instance is heard.
const rollCallTime = 3 * announceInterval

// RequestFinish asks the active instance to finish the upgrade in an actor's name, until withdraw is called.
func (s *Sampler) RequestFinish(actor string) (withdraw func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finishers = append(s.finishers, actor)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		i := slices.Index(s.finishers, actor)
		s.finishers = slices.Delete(s.finishers, i, i+1)
	}
}

func (s *Sampler) ownFinisher() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.finishers) == 0 {
		return ""
	}
	return s.finishers[0]
}

// Finisher returns the admin who waits at any instance for the rules of this program to begin, or "".
func (s *Sampler) Finisher() string {
	if actor := s.ownFinisher(); actor != "" {
		return actor
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.peers {
		if p.Finisher != "" && len(p.Finisher) <= MaxActorLength && p.Rules == view.Rules && time.Since(p.heardAt) < silentAfter {
			return p.Finisher
		}
	}
	return ""
}

// ReadyForRules returns the instances that know the rules of this program, and what is wrong with
// each of the others. An admin vouches for those in without, unless they run.
func (s *Sampler) ReadyForRules(ctx context.Context, without []string) (ready, obstacles []string, _ error) {
	if s == nil {
		return nil, []string{"this server does not know the instances of its journal"}, nil
	}
	if !sleep.For(ctx, s.rollCallLeft()) {
		return nil, nil, context.Cause(ctx)
	}
	if s.isDenied(rollCallSubject) {
		return nil, []string{"the instances can't hear each other: allow their NATS user to publish and subscribe to " +
			rollCallSubject + ", and restart them"}, nil
	}

	members := s.members()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.withStoppedOld(members) {
		switch rules := s.peers[m.Name].Rules; {
		case m.Name == s.opts.Instance, m.Applied != nil && rules == view.Rules:
			ready = append(ready, m.Name)
		case m.Applied != nil:
			obstacles = append(obstacles, fmt.Sprintf("%s runs %s, and %s runs %s: upgrade the older one",
				m.Name, m.Version, s.opts.Instance, s.opts.Version))
		case m.Reachable:
			obstacles = append(obstacles, m.Name+" has not told its version: wait until it is ready, or upgrade it")
		case !slices.Contains(without, m.Name):
			obstacles = append(obstacles, fmt.Sprintf("%s is away, and may return with an older program: "+
				"start it with the new one, or add --without %s if the old one will never run there again", m.Name, shell.Unquoted(m.Name)))
		}
	}
	return ready, obstacles, nil
}

// rollCallLeft returns the time until an instance that has just started knows the others.
func (s *Sampler) rollCallLeft() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listensSince.IsZero() {
		return rollCallTime
	}
	return rollCallTime - time.Since(s.listensSince)
}

// noteStop remembers an old instance that shuts down, since it may only be rebooting.
// An embedded cluster lists such a member itself. The caller must hold s.mu.
func (s *Sampler) noteStop(a *announcement) {
	delete(s.stoppedOld, a.Instance)
	if a.Leaving && a.Rules < view.Rules && s.opts.Members == nil && len(s.stoppedOld) < maxPeers {
		s.stoppedOld[a.Instance] = time.Now()
	}
}

// withStoppedOld adds those instances to the members. The caller must hold s.mu.
func (s *Sampler) withStoppedOld(members []api.Member) []api.Member {
	maps.DeleteFunc(s.stoppedOld, func(_ string, at time.Time) bool { return time.Since(at) > forgetAfter })
	for _, name := range slices.Sorted(maps.Keys(s.stoppedOld)) {
		members = append(members, api.Member{Name: name})
	}
	return members
}

// UpgradeNotice returns the reminder of an unfinished upgrade, or "".
func (r *Report) UpgradeNotice() string {
	if i := slices.IndexFunc(r.Checks, func(c api.Concern) bool { return c.Name == api.UpgradeCheck }); i >= 0 {
		return r.Checks[i].Detail
	}
	return ""
}
