package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api/shortform"
	"github.com/leadership-journal/journald/journal"
)

// A refused request leaves traces for auditing: a metric, a log message and,
// for an operator's order, a record in the journal. Any client can provoke
// refusals, so the traces are rate-limited to protect the log and the journal.
const (
	// Each sender may cause refusalBurst log messages or records at once, and
	// then one in each refusalInterval.
	refusalBurst    = 10
	refusalInterval = time.Minute
	// totalRefusalFactor is the budget of all senders together, as a multiple
	// of the budget of one.
	totalRefusalFactor = 10
	maxTrackedSenders  = 1000

	// maxPercentForRefusals is the fill level of the journal at which refusals
	// are no longer stored. A rate limit alone would let them fill it
	// eventually.
	maxPercentForRefusals = 50

	accessSource = "journald/access"
	// outsidersGroup is the subject of the refusals of senders that may not even
	// read the group. They must not be able to put a text before its readers.
	outsidersGroup = "_refusals"
)

// refusalLimiter rate-limits the log messages or the records about refusals,
// both for each sender and in total. The zero value is ready to use, and it is
// safe for concurrent use.
type refusalLimiter struct {
	mu         sync.Mutex
	allSenders *rate.Limiter
	bySender   map[string]*rate.Limiter
}

// allow reports whether sender may cause another log message or record about a
// refusal, and charges it if so.
func (b *refusalLimiter) allow(sender string, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.allSenders == nil {
		b.allSenders = rate.NewLimiter(totalRefusalFactor*rate.Every(refusalInterval),
			totalRefusalFactor*refusalBurst)
	}

	// Bound the memory by forgetting all senders. Each then gets a new burst,
	// but the total limit still holds.
	if b.bySender == nil || len(b.bySender) >= maxTrackedSenders {
		b.bySender = map[string]*rate.Limiter{}
	}
	if b.bySender[sender] == nil {
		b.bySender[sender] = rate.NewLimiter(rate.Every(refusalInterval), refusalBurst)
	}
	return b.bySender[sender].AllowN(now, 1) && b.allSenders.AllowN(now, 1)
}

// refusedOrder is an order that deserves a record of its refusal.
type refusedOrder struct{ kind, group, component string }

func newRefusedOrder(e *journal.Event) *refusedOrder {
	return &refusedOrder{kind: e.Data.Kind(), group: e.Group, component: e.Component}
}

// isRefusal reports whether the request failed because of its sender's
// credentials, rights or limits, as opposed to bad input or an outage.
func (p *problemError) isRefusal() bool {
	switch p.code {
	case "unauthorized", "unverified", "forbidden", "rate-limited",
		"cross-origin", "foreign-host", "projector-only":
		return true
	}
	return p.refusedOrder != nil
}

// refuse answers a request that has not reached its route.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, p *problemError) {
	s.auditRefusal(r, nil, p)
	p.write(w)
}

// auditRefusal counts and logs err if it is a refusal, and ignores it
// otherwise. A refused order from a known sender is also stored in the journal,
// unless it was a dry run. id is nil if the sender is unknown.
func (s *Server) auditRefusal(r *http.Request, id *access.Identity, err error) {
	p, ok := errors.AsType[*problemError](err)
	if !ok || !p.isRefusal() {
		return
	}

	name := "anonymous"
	if id != nil {
		name = id.Name
	}
	// Log the route's pattern, because the path and query may contain secrets.
	route := routeLabel(r.Pattern)
	s.opts.Metrics.countRefusal(name, route, p.code)
	if s.refusalLogLimiter.allow(name+" "+p.code, s.now()) {
		detail := p.Detail
		if p.cause != nil {
			detail = p.cause.Error()
		}
		s.log.WarnContext(r.Context(), "request refused", "identity", name, "from", r.RemoteAddr,
			"route", route, "reason", p.code, "detail", fmt.Sprintf("%.500s", detail))
	}

	isDryRun, _ := parseBool(r.URL.Query(), "dryRun") // false if invalid
	if id == nil || p.refusedOrder == nil || isDryRun {
		return
	}
	// The sender must not be able to avoid the record of its refusal by
	// disconnecting.
	if err := s.recordRefusal(context.WithoutCancel(r.Context()), id, p); err != nil {
		s.log.WarnContext(r.Context(), "refusal not stored", "identity", name, "error", err)
	}
}

// recordRefusal appends a record of a refused order to the journal. It silently
// does nothing if the budget for such records is used up.
func (s *Server) recordRefusal(ctx context.Context, id *access.Identity, p *problemError) error {
	if !s.refusalRecordLimiter.allow(id.Name, s.now()) {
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

	data := &journal.Refusal{Order: p.refusedOrder.kind, Actor: id.Name, Reason: p.Detail}
	e := journal.Event{
		Source:    accessSource,
		Group:     p.refusedOrder.group,
		Component: p.refusedOrder.component,
		Time:      s.now().UTC(),
		Data:      data,
	}
	if !newReadablePart(s.opts.Access().Rules, id).overlaps(e.Group, e.Component) {
		e.Group, e.Component = outsidersGroup, noComponent
	}
	err = errors.Join(
		shortform.SetDefaults(&e),
		e.SetAttribute(journal.PrincipalAttribute, id.Name),
		e.Validate(),
	)
	if err != nil {
		return err
	}
	_, err = s.storeEvents(ctx, []journal.Event{e})
	return err
}
