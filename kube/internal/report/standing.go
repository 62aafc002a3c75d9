package report

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	external                 = "external"
	minPatience, maxPatience = 3, 100
)

// standing is the journal's state of the candidate.
type standing struct {
	Sequence    uint64            `json:"sequence"`
	Incarnation string            `json:"incarnation"`
	Joined      bool              `json:"joined"`
	Health      string            `json:"health"`
	Policy      policy            `json:"policy"`
	StandBack   map[string]string `json:"standBack"`
	Terms       []struct {
		Component string `json:"component"`
		Session   string `json:"session"`
		Epoch     uint64 `json:"epoch"`
		Yield     *yield `json:"yield"`
	} `json:"terms"`
}

type yield struct {
	Reason string `json:"reason"`
	To     string `json:"to"`
}

type policy struct {
	Election string `json:"election"`
	Health   struct {
		Period           meta.Duration `json:"period"`
		StaleAfter       meta.Duration `json:"staleAfter"`
		SuccessThreshold int           `json:"successThreshold"`
	} `json:"health"`
	Lease struct {
		RenewEvery meta.Duration `json:"renewEvery"`
	} `json:"lease"`
}

// membership is what the journal has acknowledged of one incarnation.
type membership struct {
	incarnation, session string

	// repeatedAt is set if the journal has refused or closed the term. It needs a report
	// that is newer than that of the leader which it shows.
	repeatedAt time.Time

	joined, granted uint64 // sequences of these records, or 0
	sequence        uint64 // standings before it are outdated

	revision      uint64 // of the heartbeat's key
	hasHadKey     bool
	nextHeartbeat time.Time
	doubts        int // heartbeats in a row at which the journal has disagreed
}

func newMembership() membership { return membership{incarnation: newID(), session: newID()} }

func (r *Reporter) setPolicy(p policy) {
	r.policy = p
	r.health.configure(max(p.Health.Period.Duration, minRetry), p.Health.SuccessThreshold)
}

// apply follows the orders in a standing. It reports whether the journal agrees
// with this process.
func (r *Reporter) apply(s *standing) (agrees bool) {
	if s.Sequence < r.known.sequence || !s.Joined || s.Incarnation != r.known.incarnation {
		return false
	}
	r.known.sequence = s.Sequence
	r.setPolicy(s.Policy)
	if s.Health == "unknown" {
		r.health.reportAgain()
	}
	var until time.Time
	if s.StandBack[r.config.Component] != "" {
		until = time.Now().Add(s.Policy.Health.StaleAfter.Duration)
	}
	r.standBackUntil.Store(&until)

	if r.known.granted == 0 {
		return true
	}
	for _, t := range s.Terms {
		// An observer may have continued the term under another session. An older
		// term is that of an earlier process in this pod.
		if t.Component != r.config.Component || (t.Session != r.known.session && t.Epoch < r.known.joined) {
			continue
		}
		r.known.session = t.Session
		if t.Yield != nil && r.order.CompareAndSwap(nil, t.Yield) {
			r.config.Logger.Info("Yielding on an order of journald", "reason", t.Yield.Reason, "to", t.Yield.To)
			r.config.Yield()
		}
		return true
	}
	return !r.config.IsHeld()
}

func (r *Reporter) heartbeat(ctx context.Context) error {
	s, err := r.renewKey(ctx)
	if err != nil {
		return fmt.Errorf("send a heartbeat: %w", err)
	}
	interval := min(r.policy.Lease.RenewEvery.Duration, r.policy.Health.StaleAfter.Duration/3)
	r.known.nextHeartbeat = time.Now().Add(max(interval, minRetry))

	// A server that lags catches up. If the journal keeps disagreeing, it was
	// restored or has closed the term, and only new names are accepted.
	if r.apply(s) {
		r.known.doubts, r.patience = 0, minPatience
	} else if r.known.doubts++; r.known.doubts >= r.patience {
		r.config.Logger.Info("The journal lacks this process or its term, so both are reported again")
		r.known, r.patience = newMembership(), min(2*r.patience, maxPatience)
		if r.config.IsHeld() {
			r.known.repeatedAt = time.Now()
		}
	}
	return nil
}

func (r *Reporter) renewKey(ctx context.Context) (_ *standing, err error) {
	var answer struct {
		Revision uint64   `json:"revision"`
		Standing standing `json:"standing"`
	}
	for range 2 {
		key := object{"incarnation": r.known.incarnation, "revision": r.known.revision}
		if err = r.client.call(ctx, http.MethodPut, r.path+"/alive?standing=true", key, &answer); err == nil {
			r.known.revision, r.known.hasHadKey = answer.Revision, true
			return &answer.Standing, nil
		}
		var conflict *problem
		if !errors.As(err, &conflict) || conflict.status != http.StatusConflict {
			break
		}
		// Only the process that has joined last takes the key from another.
		if other := conflict.Found.Incarnation; other != "" && other != r.known.incarnation && r.known.hasHadKey {
			return nil, fmt.Errorf("another elector reports as %s in the group %s", r.config.Candidate, r.config.Group)
		}
		r.known.revision = conflict.Found.Revision
	}
	return nil, err
}
