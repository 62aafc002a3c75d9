// Package policy defines the settings of a group of components: how their
// leaders are elected, when a candidate counts as unhealthy, and all timeouts.
//
// A policy is stored in the journal as a whole, so that a replay judges old
// records by the settings of their time. [Default] supplies the settings that a
// configuration file omits. Package view has the rules that read them.
package policy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Values of Policy.Election.
const (
	External = "external" // another system elects, and journald records the result
	Managed  = "managed"  // journald elects
)

// Values of Policy.Authority, which names the source of truth for a group's
// published leaders.
const (
	Journal = "journal" // backends must show the leader that the journal has
	Backend = "backend" // the system publishes its leader in the backend itself
)

// Values of Policy.OnRevoke.
const (
	Retain = "retain" // the leader's address stays published after its term
	Clear  = "clear"  // the address is removed when the term is revoked
)

// Actions of Policy.OnErase.
const (
	Alert   = "alert"   // a missing leader raises the alert LeaderUnpublished
	Reelect = "reelect" // journald also makes the system elect again

	// Restore is the default in stored policies. It acts as Alert, because a
	// running system would only erase an entry again that journald wrote back.
	Restore = "restore"
)

// Values of Health.SilentLeader, for a leader that has stopped reporting.
const (
	Hold  = "hold"  // it keeps its term, and an alert is raised
	Yield = "yield" // it is treated as if its health checks had failed
)

// Values of Policy.Handover.
const (
	Order = "order" // the leader is told to step down; this is the default
	Lock  = "lock"  // journald also takes its Kubernetes lock, for one lease
)

// Values of Policy.Balance.
const (
	None = "none" // the best candidate may lead all components; this is the default
	Even = "even" // candidates that are equally good lead equally many
)

// Policy has the settings of one group. Start from [Default]: the zero Policy
// is not valid.
type Policy struct {
	Election  string `json:"election"`  // External or Managed
	Authority string `json:"authority"` // Journal or Backend
	OnRevoke  string `json:"onRevoke"`  // Retain or Clear
	Health    Health `json:"health"`

	// ConfirmWithin is the maximum time from a grant to the confirmation of
	// the leader's address.
	ConfirmWithin Duration `json:"confirmWithin"`
	// LeaderlessAfter is the time without a leader after which the alert
	// NoLeader is raised.
	LeaderlessAfter Duration `json:"leaderlessAfter"`
	// Flapping is the number of terms within Health.Window above which an
	// alert is raised.
	Flapping int `json:"flapping"`
	// OnErase is the reaction if a system removes the leader that it has
	// published.
	OnErase OnErase `json:"onErase"`
	// GraceAfterErase is the time from the removal of a published leader to
	// the alert LeaderUnpublished.
	GraceAfterErase Duration `json:"graceAfterErase"`

	Lease Lease `json:"lease"` // managed elections only

	// Handover is the way in which a leader that must yield loses its term.
	// Empty means Order.
	Handover string `json:"handover,omitzero"`

	// Balance tells how a managed group spreads its components. Empty means None.
	Balance string `json:"balance,omitzero"`

	// Approvals names the orders that need a second identity.
	Approvals Approvals `json:"approvals,omitzero"`

	// Optional names the components whose time without a leader is no outage.
	Optional Optional `json:"optional,omitzero"`
}

// Health sets when a candidate is considered unhealthy, and how often a
// component may change its leader for that reason.
type Health struct {
	Period           Duration `json:"period"`           // time between two runs of a check in the module kube
	FailureThreshold int      `json:"failureThreshold"` // failed runs of a check in a row that make a candidate unhealthy
	SuccessThreshold int      `json:"successThreshold"` // passed runs of each check in a row that make a candidate healthy again
	// StaleAfter is the time without a heartbeat or health report after
	// which a candidate is silent.
	StaleAfter Duration `json:"staleAfter"`
	// HoldDown is the cooldown after a yield, during which other candidates
	// are preferred.
	HoldDown Duration `json:"holdDown"`
	// MaxYields is the maximum number of yields for health reasons per
	// component within Window.
	MaxYields    int      `json:"maxYields"`
	Window       Duration `json:"window"`
	SilentLeader string   `json:"silentLeader"` // Hold or Yield
}

// Lease sets how long the leader of a managed election may lead without
// renewing its lease.
type Lease struct {
	Duration      Duration `json:"duration"` // time from a renewal to the expiry
	RenewEvery    Duration `json:"renewEvery"`
	ReleaseWithin Duration `json:"releaseWithin"` // time that a leader gets to stop after a yield

	// LockDelay is the delay of the next grant after a leader's crash or failure, so that its last requests arrive first.
	LockDelay Duration `json:"lockDelay,omitzero"`
}

// Default returns the policy for fields that are not configured. It can never
// change, because old journals rely on these values.
func Default() Policy {
	return Policy{
		Election:  External,
		Authority: Journal,
		OnRevoke:  Retain,
		Health: Health{
			Period:           seconds(30),
			FailureThreshold: 3,
			SuccessThreshold: 1,
			StaleAfter:       seconds(90),
			HoldDown:         seconds(60),
			MaxYields:        3,
			Window:           seconds(600),
			SilentLeader:     Hold,
		},
		ConfirmWithin:   seconds(60),
		LeaderlessAfter: seconds(30),
		Flapping:        5,
		OnErase:         OnErase{Default: Restore},
		GraceAfterErase: seconds(5),
		Lease: Lease{
			Duration:      seconds(15),
			RenewEvery:    seconds(5),
			ReleaseWithin: seconds(15),
		},
	}
}

// HolderInterval returns the time between two renewals of a candidate that holds
// a term, for a policy that renews at this interval.
func HolderInterval(renewEvery time.Duration) time.Duration { return renewEvery / 5 * 3 }

// Validate returns one joined error that names every invalid field.
func (p *Policy) Validate() error {
	return errors.Join(
		validateValue("election", p.Election, External, Managed),
		validateValue("authority", p.Authority, Journal, Backend),
		validateValue("onRevoke", p.OnRevoke, Retain, Clear),
		validatePositive("confirmWithin", p.ConfirmWithin),
		validatePositive("leaderlessAfter", p.LeaderlessAfter),
		validatePositive("graceAfterErase", p.GraceAfterErase),
		validateCount("flapping", p.Flapping),
		p.Health.validate(),
		p.Lease.validate(),
		p.OnErase.validate(),
		p.validateHandover(),
		validateValue("balance", cmp.Or(p.Balance, None), None, Even),
		p.Approvals.validate(),
		p.Optional.validate(),
	)
}

func (p *Policy) validateHandover() error {
	if p.Handover == "" {
		return nil // as in old journals
	}
	return validateValue("handover", p.Handover, Order, Lock)
}

func (h *Health) validate() error {
	return errors.Join(
		validatePositive("health.period", h.Period),
		validatePositive("health.staleAfter", h.StaleAfter),
		validatePositive("health.holdDown", h.HoldDown),
		validatePositive("health.window", h.Window),
		validateCount("health.failureThreshold", h.FailureThreshold),
		validateCount("health.successThreshold", h.SuccessThreshold),
		validateCount("health.maxYields", h.MaxYields),
		validateValue("health.silentLeader", h.SilentLeader, Hold, Yield),
	)
}

func (l *Lease) validate() error {
	errs := []error{
		validatePositive("lease.duration", l.Duration),
		validatePositive("lease.renewEvery", l.RenewEvery),
		validatePositive("lease.releaseWithin", l.ReleaseWithin),
	}
	if l.LockDelay != 0 {
		errs = append(errs, validatePositive("lease.lockDelay", l.LockDelay))
	}
	if l.RenewEvery >= l.Duration {
		errs = append(errs, fmt.Errorf("lease.renewEvery: %s is not shorter than lease.duration %s; "+
			"the lease would expire before each renewal", l.RenewEvery, l.Duration))
	}
	return errors.Join(errs...)
}

func validateValue(field, value string, allowed ...string) error {
	if slices.Contains(allowed, value) {
		return nil
	}
	return fmt.Errorf("%s: %q is none of %q", field, value, allowed)
}

func validatePositive(field string, d Duration) error {
	if d <= 0 {
		return fmt.Errorf("%s: %s is not a positive duration; write it like 30s or 10m", field, d)
	}
	return nil
}

func validateCount(field string, n int) error {
	if n < 1 {
		return fmt.Errorf("%s: %d is less than 1", field, n)
	}
	return nil
}

func seconds(n int) Duration { return Duration(n) * Duration(time.Second) }
