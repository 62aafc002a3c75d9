package service

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// An operator who knows that a host is off is a witness like any other, and
// releases the term in its holder's place.

func isTestimony(e *journal.Event) bool {
	d, ok := e.Data.(*journal.Release)
	return ok && e.Role() == journal.RoleOperator && strings.HasPrefix(d.Reason, api.HostIsOff)
}

// mayTestify lets the right to order suffice for a testimony in the sender's own
// name. A release can't be approved, so it must not replace a transfer that has to be.
// It helps only over HTTP, since the role operator has no NATS subject for a release.
func (s *Service) mayTestify(rules access.Rules, id *access.Identity, e *journal.Event) (may bool) {
	d, ok := e.Data.(*journal.Release)
	if !ok || !isTestimony(e) || !strings.HasPrefix(d.Reason, api.HostIsOff+id.Name+": ") {
		return false
	}
	s.opts.Projector.Read(func(v *view.View) {
		g := v.Group(e.Group)
		may = g != nil && !slices.ContainsFunc(g.Policy.Approvals.Orders, func(order string) bool {
			return order == "transfer" || order == policy.ForcedTransfer
		})
	})
	return may && rules.Allow(id, access.Order, e.Group, e.Component) != nil
}

// checkTestimonies refuses those that journald has reason to doubt, as after a typing error.
func (s *Service) checkTestimonies(ctx context.Context, events []journal.Event) error {
	for i := range events {
		if !isTestimony(&events[i]) {
			continue
		}
		if err := s.AwaitJournalEnd(ctx); err != nil {
			return err
		}
		if doubt := s.doubtOf(&events[i]); doubt != "" {
			return api.NewError(http.StatusConflict, "refused", doubt)
		}
	}
	return nil
}

func (s *Service) doubtOf(e *journal.Event) (doubt string) {
	used := s.opts.Projector.LeaseUsed(e.Group, e.Component)
	s.opts.Projector.Read(func(v *view.View) {
		g, c := v.Group(e.Group), v.Component(e.Group, e.Component)
		if c == nil || g.Policy.Election != policy.Managed {
			doubt = "journald does not elect there, so the election's own lock must expire"
			return
		}
		if c.Term == nil || c.Term.Session != journal.SessionOf(e.Data) {
			doubt = "the term has ended meanwhile"
			return
		}
		if k := g.Candidates[c.Term.Candidate]; k != nil && k.Incarnation != c.Term.Incarnation {
			return // the heartbeats are those of its restart
		}
		silence, enough := time.Duration(used*float64(g.Policy.Lease.Duration)), 2*time.Duration(g.Policy.Lease.RenewEvery)
		if silence < enough {
			doubt = fmt.Sprintf("%s has renewed its lease within %s; if its host is really off, try again after that time", c.Term.Candidate, enough)
		}
	})
	return doubt
}
