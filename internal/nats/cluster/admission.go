package cluster

import (
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/nats/datadir"
	"github.com/leadership-journal/journald/internal/nats/identity"
)

// The credentials of members without an identity.
const (
	empty   = "empty"
	unnamed = "unnamed" // its stored journal has no id yet
)

const (
	// refusalMemory is how long a refusal counts as present. A refused server tries again each second.
	refusalMemory = 5 * time.Second

	// reportedFor is how long a stranger is reported, since it may exit and be restarted.
	reportedFor = time.Minute
)

// admission keeps the servers of two journals apart. Otherwise the higher Raft term
// would win, and the other side would drop its streams. It implements [natsserver.Admission].
type admission struct {
	credential string // set before the server starts
	logger     *slog.Logger

	mu                              sync.Mutex
	stranger                        string
	callers                         map[string]time.Time // the last refusal of each present stranger
	strangerAt, refusedAt, loggedAt time.Time
}

func (a *admission) Credential() string { return a.credential }

// admits reports whether a member accepts a route from another.
func admits(own, other string) bool {
	switch {
	case other == own, other == empty:
		return true
	case own == empty:
		return other == unnamed // it joins the journal at its own routes, and not whichever calls first
	case own == unnamed:
		return identity.Parse(other).WasUpgraded()
	}
	return other == unnamed && identity.Parse(own).WasUpgraded()
}

func (a *admission) Admits(name, credential string) bool {
	if isAdmitted := admits(a.credential, credential); isAdmitted || a.credential == empty {
		return isAdmitted
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.stranger, a.strangerAt = fmt.Sprintf("the server %.64q has %s", name, describe(credential)), time.Now()
	maps.DeleteFunc(a.callers, func(_ string, at time.Time) bool { return time.Since(at) > refusalMemory })
	a.callers[name] = a.strangerAt
	if name == "" {
		a.stranger = "a server does not say which journal it has"
	}
	if time.Since(a.loggedAt) > reportedFor {
		a.loggedAt = time.Now()
		a.logger.Warn("refusing a server of another journal", "reason", a.stranger, "own", describe(a.credential))
	}
	return false
}

func (a *admission) WasRefused() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refusedAt = time.Now()
}

func describe(credential string) string {
	if id := identity.Parse(credential); id != "" {
		return id.Describe()
	}
	return "a journal without an id"
}

// strangerRemedy destroys nothing, since a member can't tell which side is right.
const strangerRemedy = "compare `journald status` of both sides, stop the one that is outdated, and move its data directory aside"

// Stranger describes a server of another journal that has just tried to join, or returns "".
func (m *Member) Stranger() string {
	a := m.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.strangerAt) > reportedFor {
		return ""
	}
	return fmt.Sprintf("%s, and is refused because this member has %s; %s", a.stranger, describe(a.credential), strangerRemedy)
}

// whyAlone returns the refusal that keeps this member from its majority, or "".
func (m *Member) whyAlone() string {
	if stranger := m.Stranger(); stranger != "" {
		return stranger
	}
	a := m.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	// An empty member refuses too, but opens a route itself within that time.
	if time.Since(a.refusedAt) > refusalMemory || m.peers.lastPing() < awayAfter || m.peers.hearsAnother() {
		return ""
	}
	return fmt.Sprintf("they refuse this member, which has %s, so they have another journal or were restored; %s",
		describe(a.credential), strangerRemedy)
}

// checkOutnumbered ends the start of a member whose routes lead to a majority with
// another journal. One stranger is no reason, or it could keep the true members down.
func (m *Member) checkOutnumbered() error {
	a := m.admission
	a.mu.Lock()
	isOutnumbered := len(a.callers) > max(m.opts.Log.Replicas/2, 1) && time.Since(a.refusedAt) < refusalMemory
	a.mu.Unlock()
	if !isOutnumbered || m.peers.countHeard(m.meta().Peers) > 1 {
		return nil
	}
	return fmt.Errorf("%w: %s has a journal, and the cluster has another one. It is another cluster, or was restored: %s",
		datadir.ErrContradiction, m.opts.Server.Dir, m.Stranger())
}

// Rejoin is the error of a member that has learned its journal's identity. NATS
// presents only the credential with which it was started, so the caller shuts the
// member down, and starts one with [Options.Identity].
type Rejoin struct{ Identity identity.Journal }

func (r *Rejoin) Error() string { return "this member must join again for " + r.Identity.Describe() }

// adoptIdentity ends the start of an empty member as soon as it hears of a journal.
// Until then any cluster admits it, so it could carry Raft terms from one to another.
func (m *Member) adoptIdentity() error {
	if m.admission.credential != empty {
		return nil
	}
	switch heard := m.peers.identities(); {
	case len(heard) > 1:
		return fmt.Errorf("%w: nats.cluster.routes lead to %s and to %s; %s",
			datadir.ErrContradiction, heard[0].Describe(), heard[1].Describe(), strangerRemedy)
	case len(heard) == 1 && !m.opts.Log.Importing:
		return &Rejoin{heard[0]}
	}
	return nil
}
