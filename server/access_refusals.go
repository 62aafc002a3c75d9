package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/shortform"
	"github.com/leadership-journal/journald/journal"
)

// Bounds for the traces of refusals. Each identity has a burst, and then one
// trace a minute. All together have refusalShares times as much.
const (
	refusalBurst    = 10
	refusalInterval = time.Minute
	refusalShares   = 10
	maxRefused      = 1000 // senders that are remembered

	// maxPercentForRefusals is the use of the journal from which refusals
	// are no longer stored. So they can't fill it, however long they go on.
	maxPercentForRefusals = 50
)

// traceBudget bounds the log messages, or the records, about refusals.
type traceBudget struct {
	mu       sync.Mutex
	total    *rate.Limiter
	bySender map[string]*rate.Limiter
}

func (b *traceBudget) allow(sender string, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.total == nil {
		b.total = rate.NewLimiter(refusalShares*rate.Every(refusalInterval), refusalShares*refusalBurst)
	}
	if b.bySender == nil || len(b.bySender) >= maxRefused {
		b.bySender = map[string]*rate.Limiter{}
	}
	if b.bySender[sender] == nil {
		b.bySender[sender] = rate.NewLimiter(rate.Every(refusalInterval), refusalBurst)
	}
	return b.bySender[sender].AllowN(now, 1) && b.total.AllowN(now, 1)
}

// refusedOrder is an order that deserves a record of its refusal.
type refusedOrder struct{ kind, group, component string }

func refusedEvent(e *journal.Event) *refusedOrder {
	return &refusedOrder{e.Data.Kind(), e.Group, e.Component}
}

// isRefusal reports whether the problem is with the sender of the request.
func (r *problemError) isRefusal() bool {
	switch r.code {
	case "unauthorized", "unverified", "forbidden", "rate-limited", "cross-origin", "foreign-host", "projector-only":
		return true
	}
	return r.order != nil
}

// refuse answers a request that has not reached its route.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, p *problemError) {
	s.traceRefusal(r, nil, p)
	p.write(w)
}

// traceRefusal counts and logs an error if it is a refusal. That of an order
// also becomes a record. The identity is nil if the sender is unknown.
func (s *Server) traceRefusal(r *http.Request, id *access.Identity, err error) {
	p, ok := errors.AsType[*problemError](err)
	if !ok || !p.isRefusal() {
		return
	}
	name := "anonymous"
	if id != nil {
		name = id.Name
	}
	// The path and the query may have secrets, so the route stands for them.
	route := routeLabel(r.Pattern)
	s.opts.Metrics.countRefusal(name, route, p.code)
	if s.refusalLogs.allow(name+" "+p.code, s.now()) {
		why := p.Detail
		if p.cause != nil {
			why = p.cause.Error()
		}
		s.log.WarnContext(r.Context(), "request refused", "identity", name, "from", r.RemoteAddr,
			"route", route, "reason", p.code, "detail", fmt.Sprintf("%.500s", why))
	}
	isDryRun, _ := parseBool(r.URL.Query(), "dryRun") // false if invalid
	if id == nil || p.order == nil || isDryRun {
		return
	}
	if err := s.recordRefusal(context.WithoutCancel(r.Context()), id, p); err != nil {
		s.log.WarnContext(r.Context(), "refusal not stored", "identity", name, "error", err)
	}
}

func (s *Server) recordRefusal(ctx context.Context, id *access.Identity, p *problemError) error {
	if !s.refusalRecords.allow(id.Name, s.now()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.appendTimeout)
	defer cancel()
	size, err := s.opts.Size(ctx)
	if err != nil {
		return err
	}
	if size.isFull(maxPercentForRefusals) {
		return fmt.Errorf("the journal is more than %d %% full", maxPercentForRefusals)
	}
	data := &journal.Refusal{Order: p.order.kind, Actor: id.Name, Reason: p.Detail}
	e := journal.Event{
		Source: "journald/access", Group: p.order.group, Component: p.order.component, Time: s.now().UTC(), Data: data,
	}
	if err := errors.Join(shortform.SetDefaults(&e), e.SetAttribute(journal.PrincipalAttribute, id.Name), e.Validate()); err != nil {
		return err
	}
	_, err = s.storeEvents(ctx, []journal.Event{e})
	return err
}

// maxIdentityLabels limits the identities with series of their own.
const maxIdentityLabels = 100

func (m *Metrics) countRefusal(identity, route, reason string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Contains(m.identities, identity) {
		if len(m.identities) < maxIdentityLabels {
			m.identities = append(m.identities, identity)
		} else {
			identity = otherLabel
		}
	}
	m.refusals.WithLabelValues(identity, route, reason).Inc()
}
