package candidate

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// A candidate stays out of a group with the other kind of election. Its join would
// replace a process of the same name, and journald would hand it a leadership that
// it can't use. So it sends nothing but the claims of outside.go until a standing shows that it fits.

var errOtherElection = errors.New("the group has the other kind of election; change the candidate's configuration or the group's policy")

// admission holds a candidate's events back. Once it is given, it stays so.
type admission struct {
	decided, given         chan struct{}
	markDecided, markGiven func()
}

func newAdmission() *admission {
	decided, given := make(chan struct{}), make(chan struct{})
	return &admission{decided, given, sync.OnceFunc(func() { close(decided) }), sync.OnceFunc(func() { close(given) })}
}

func (a *admission) decide(fits bool) {
	if fits {
		a.markGiven()
	}
	a.markDecided()
}

func (a *admission) isGiven() bool {
	select {
	case <-a.given:
		return true
	default:
		return false
	}
}

// check waits for the first standing, and fails while the candidate does not fit.
func (a *admission) check(ctx context.Context) error {
	select {
	case <-a.decided:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if !a.isGiven() {
		return errOtherElection
	}
	return nil
}

// await waits until the candidate fits, and returns false if ctx ends first.
func (a *admission) await(ctx context.Context) bool {
	select {
	case <-a.given:
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *Config) isManaged() bool { return c.Elector == nil && !c.OtherProcess }

// admit is called on the event loop with each standing.
func (c *candidate) admit(s *client.Standing) {
	if c.cfg.isManaged() {
		// One that has joined stays, since it may have terms to release.
		c.staysOut = s.IsExternal() && !c.admission.isGiven()
	} else {
		c.staysOut = s.Policy.Election == policy.Managed
	}
	if c.staysOut {
		c.warnOnElectionMismatch(&s.Policy)
	}
	c.admission.decide(!c.staysOut)
}

// leaveManagedGroup takes a join back if the group has become managed since. A
// leave releases all terms there, so it waits for the end of those that still work.
func (c *candidate) leaveManagedGroup(s *client.Standing) {
	isWorking := func(t client.Term) bool { return c.terms[t.Session] != nil }
	if !c.staysOut || !s.Joined || c.rejoinNeeded || slices.ContainsFunc(s.Terms, isWorking) {
		return
	}
	c.rejoinNeeded = true
	c.tasks.Go(func() {
		leave := &journal.Leave{Candidate: c.cfg.Name, Incarnation: c.cfg.Incarnation, Reason: "the group is managed"}
		if _, err := c.publish(c.ctx, wholeGroup, leave); err != nil && c.ctx.Err() == nil {
			c.logger.Warn("the candidate could not leave the managed group", "error", err)
		}
	})
}

// warnOnElectionMismatch logs once that the candidate can't lead, because the
// group's policy has the other kind of election.
func (c *candidate) warnOnElectionMismatch(p *policy.Policy) {
	mismatch := c.cfg.isManaged() != (p.Election == policy.Managed)
	mayChange := c.cfg.AskManaged && !c.staysOut // the policy follows its join
	if mismatch && !c.electionMismatch && !mayChange {
		advice := "set election: external in the group's policy, or else no Elector, no --lease, or in an agent's file election: managed"
		if c.cfg.isManaged() {
			advice = "set election: managed in the group's policy, in the configuration of journald"
		}
		c.logger.Warn("the candidate can't lead: its configuration and the group's policy have different elections",
			"election", p.Election, "advice", advice)
	}
	c.electionMismatch = mismatch
}
