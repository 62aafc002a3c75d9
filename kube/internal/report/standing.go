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
	external, managed        = "external", "managed"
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
	Called      uint64            `json:"called"`
	Leases      []string          `json:"leases"`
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
	incarnation string
	joined      uint64 // sequence of that record, or 0
	sequence    uint64 // standings before it are outdated
	called      uint64 // the last call for a heartbeat that it has answered

	revision      uint64 // of the heartbeat's key
	hasHadKey     bool
	nextHeartbeat time.Time
	doubts        int // heartbeats in a row at which the journal has disagreed
}

// termReport is what the journal has acknowledged of one election.
type termReport struct {
	session string

	// repeatedAt is set if the journal has refused or closed the term. It needs a report
	// that is newer than that of the leader which it shows.
	repeatedAt time.Time

	joined, granted uint64 // sequences of the first join for it and of its grant, or 0
	isShown         bool   // the last standing has agreed
}

func (m *member) setPolicy(p policy) {
	m.policy = p
	for _, r := range m.reporters {
		r.health.configure(max(p.Health.Period.Duration, minRetry), p.Health.SuccessThreshold)
	}
}

// apply follows the orders in a standing. It reports whether the journal agrees
// with this process.
func (m *member) apply(s *standing) (agrees bool) {
	if s.Sequence >= m.known.sequence && m.isOfSibling(s) { // both have joined at the same moment
		m.takeFurtherName()
	}
	isCurrent := s.Sequence >= m.known.sequence && s.Joined && s.Incarnation == m.known.incarnation
	if agrees = isCurrent; isCurrent {
		m.known.sequence = s.Sequence
		m.setPolicy(s.Policy)
		if s.Called > m.known.called {
			m.known.called, m.known.nextHeartbeat = s.Called, time.Time{}
		}
	}
	for _, r := range m.reporters {
		r.known.isShown = isCurrent && r.apply(s)
		agrees = agrees && r.known.isShown
	}
	return agrees
}

// beginIncarnation has the terms reported again, since journald takes a new incarnation for a process that has lost them.
func (m *member) beginIncarnation() {
	m.known = membership{incarnation: newID()}
	for _, r := range m.reporters {
		if r.known.granted != 0 && r.config.IsHeld() {
			r.known.granted, r.known.repeatedAt = 0, time.Now()
		}
	}
}

// startOver gives the process a new name, and also each term that the journal lacks.
func (m *member) startOver() {
	m.beginIncarnation()
	m.patience = min(2*m.patience, maxPatience)
	for _, r := range m.reporters {
		if r.known.isShown {
			continue
		}
		if r.known = (termReport{session: newID()}); r.config.IsHeld() {
			r.known.repeatedAt = time.Now()
		}
	}
}

func (r *Reporter) apply(s *standing) (agrees bool) {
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
		isContinued := t.Epoch >= r.known.joined && s.Policy.Election == external
		if t.Component != r.config.Component || (t.Session != r.known.session && !isContinued) {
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

func (m *member) heartbeat(ctx context.Context) error {
	s, err := m.renewKey(ctx)
	if err != nil {
		return fmt.Errorf("send a heartbeat: %w", err)
	}
	interval := min(m.policy.Lease.RenewEvery.Duration, m.policy.Health.StaleAfter.Duration/3)
	m.known.nextHeartbeat = time.Now().Add(max(interval, minRetry))

	// A server that lags catches up. If the journal keeps disagreeing, it was
	// restored or has closed the term, and only new names are accepted.
	if m.apply(s) {
		m.known.doubts, m.patience = 0, minPatience
	} else if m.known.doubts++; m.known.doubts >= m.patience {
		m.config.Logger.Info("The journal lacks this process or its term, so both are reported again")
		m.startOver()
	}
	return nil
}

func (m *member) renewKey(ctx context.Context) (_ *standing, err error) {
	var answer struct {
		Revision uint64   `json:"revision"`
		Standing standing `json:"standing"`
	}
	for range 2 {
		key := object{"incarnation": m.known.incarnation, "revision": m.known.revision}
		if err = m.client.call(ctx, http.MethodPut, m.path()+"/alive?standing=true", key, &answer); err == nil {
			m.known.revision, m.known.hasHadKey = answer.Revision, true
			return &answer.Standing, nil
		}
		var conflict *problem
		if !errors.As(err, &conflict) || conflict.status != http.StatusConflict {
			break
		}
		// Only the process that has joined last takes the key from another.
		if other := conflict.Found.Incarnation; other != "" && other != m.known.incarnation && m.known.hasHadKey {
			var s standing
			if err := m.client.call(ctx, http.MethodGet, m.path(), nil, &s); err != nil || m.isOfSibling(&s) {
				return &s, err
			}
			if s.Incarnation != m.known.incarnation {
				return nil, fmt.Errorf("another elector reports as %s in the group %s", m.name, m.config.Group)
			}
		}
		m.known.revision = conflict.Found.Revision
	}
	return nil, err
}
