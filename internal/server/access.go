package server

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/access/refusals"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/metrics"
	"github.com/leadership-journal/journald/internal/service"
)

// requiredRight is the permission that a route requires: a verb, such as read,
// and the part of the journal for which the sender must hold it. The zero value
// marks a public route.
type requiredRight struct {
	verb  access.Verb
	scope accessScope
}

// accessScope is the part of the journal that a request concerns.
type accessScope int

const (
	// wholeJournal is the scope of requests that are not limited to a group.
	wholeJournal accessScope = iota

	// namedGroup is the scope of requests that name a group, and possibly a
	// component, in their path or query.
	namedGroup

	// filteredList is the scope of lists, which have only the sender's
	// service.Part. That must overlap the group and component in the query.
	filteredList

	// anyPart is like filteredList, whatever the query says.
	anyPart

	// ownCandidate is the scope of requests about the candidate in the path.
	// That candidate may make them itself. Any other sender needs the right for
	// the whole group. A candidate gets all its terms and the group's whole policy,
	// even if its rule lists only some components.
	ownCandidate

	// eachEvent means that the handler checks the right for each event
	// that it stores or returns; see [service.Service.Submit].
	eachEvent
)

// accessRecheckInterval is the time after which the sender of a stream is
// verified again. With the second in which a changed file is noticed, it keeps
// well within the promised 10 s.
const accessRecheckInterval = 5 * time.Second

// withAccessControl wraps the handler of a route with access control. It
// authenticates the sender (401), applies its rate limit (429) and checks its
// rights (403), in this order. Public routes skip these checks, and so do all
// routes if no identities are configured.
//
// A stream may outlive the credentials and rules that admitted it. It is
// therefore checked again periodically, and counts against the sender's limit
// of watchers while it is open. That of a browser's session ends with the session.
// An export is no stream: once it has begun, it runs to its end.
func (s *Server) withAccessControl(rt route) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) (err error) {
		var id *access.Identity
		defer func() { s.auditRefusal(r, service.Call{Sender: id, IsReport: rt.isReport()}, err) }()

		control := s.opts.Access()
		if control == nil || rt.right.verb == "" {
			return rt.handle(w, r)
		}

		id, err = control.Identify(r)
		if id == nil {
			return askForCredentials(w, r, control, err)
		}
		s.opts.Refusals.Verified(control.Rules, id)
		if err := s.authorize(control, id, &rt, r); err != nil {
			return err
		}

		ctx := service.WithSender(r.Context(), control.Rules, id)
		if !rt.isStream() {
			return rt.handle(w, r.WithContext(ctx))
		}

		release, err := s.service.CountWatcher(id)
		if err != nil {
			return err
		}
		defer release()
		streamCtx, endStream := context.WithCancel(ctx)
		defer endStream()
		if id.Session {
			defer time.AfterFunc(time.Until(id.Expires), endStream).Stop()
		}
		s.scheduleAccessRecheck(streamCtx, rt.right, r.Clone(r.Context()), endStream)
		return rt.handle(w, r.WithContext(streamCtx))
	}
}

// authorize returns an error if the request of an authenticated sender may be a
// cross-site forgery, exceeds the rate limit, or lacks the route's right.
func (s *Server) authorize(
	control *access.Control, id *access.Identity, rt *route, r *http.Request,
) error {
	if err := checkCSRFHeader(id, r); err != nil {
		return err
	}
	if err := s.service.ChargeRequest(id, rt.isHeartbeat()); err != nil {
		return err
	}
	if rt.right.allows(control.Rules, id, r) {
		return nil
	}

	resource := "all groups"
	if rt.right.scope != wholeJournal {
		resource = service.ScopeText(namedComponent(r))
	}
	p := service.Forbidden(id, rt.right.verb, resource)
	name := r.PathValue("candidate")
	if name != "" && !id.MayBe(name) && control.Rules.AllowSome(id, access.Speak, r.PathValue("group")) != nil {
		p.Detail += service.OtherCandidateHint(name)
	}
	if rt.right.verb == access.Order {
		p.RefusedOrder = &api.RefusedOrder{Kind: path.Base(rt.path), Group: r.PathValue("group"), Component: r.PathValue("component")}
	}
	return p
}

// scheduleAccessRecheck authenticates and authorizes the request of a stream
// again every s.accessRecheckInterval, until streamCtx ends. It calls endStream
// if the credentials have become invalid, or the sender has lost the right.
// Credentials that merely can't be verified pass, so that an outage of their
// issuer does not disconnect the watchers.
func (s *Server) scheduleAccessRecheck(
	streamCtx context.Context, need requiredRight, r *http.Request, endStream func(),
) {
	time.AfterFunc(s.accessRecheckInterval, func() {
		if streamCtx.Err() != nil {
			return
		}

		control := s.opts.Access()
		id, err := control.Identify(r)
		if id != nil {
			s.opts.Refusals.Verified(control.Rules, id)
		}
		stillAllowed := id != nil && need.allows(control.Rules, id, r)
		if stillAllowed && need.scope == filteredList {
			// The stream filters by the rules with which it began.
			before, now := service.PartOf(streamCtx), service.NewPart(control.Rules, id)
			stillAllowed = now.IsSameAs(before) || (before.Has(namedComponent(r)) && now.Has(namedComponent(r)))
		}
		if stillAllowed || isVerificationOutage(err) {
			s.scheduleAccessRecheck(streamCtx, need, r, endStream)
			return
		}
		endStream()
	})
}

// isVerificationOutage reports whether err means that credentials could not be
// checked, as opposed to being found invalid.
func isVerificationOutage(err error) bool { return err != nil && !errors.Is(err, access.ErrRefused) }

// askForCredentials answers a request without a verified sender. A browser that
// opens the web page is redirected to the sign-in, if there is one. All other
// requests get an error. err is the authenticator's error, if any.
func askForCredentials(
	w http.ResponseWriter, r *http.Request, control *access.Control, err error,
) error {
	// A sign-in does not help a request that has other credentials.
	hasOtherCredentials := r.Header.Get("Authorization") != "" ||
		(r.TLS != nil && len(r.TLS.VerifiedChains) > 0)
	signInHelps := !hasOtherCredentials && !isVerificationOutage(err)
	if r.URL.Path == "/" && control.SignIn() != nil && signInHelps {
		redirect(w, control.SignIn().BasePath()+signInPath+"?next="+url.QueryEscape(r.URL.RequestURI()))
		return nil
	}
	return credentialsProblem(w, control, err)
}

// credentialsProblem returns the response for the error of an authenticator. A
// nil error means that there are no credentials.
func credentialsProblem(w http.ResponseWriter, control *access.Control, err error) *api.Error {
	if isVerificationOutage(err) {
		// The cause names internal addresses, so it is only logged.
		p := api.NewError(http.StatusServiceUnavailable, "unavailable",
			"the credentials can't be verified now, since a call to their issuer has failed; "+
				"nothing was stored; try again")
		p.Cause = err
		p.RetryAfter = time.Second
		p.Code = "unverified" // for the log and the metric
		return p
	}

	if errors.Is(err, access.ErrStaleConnection) {
		// Clients give up their leases at a 401. They repeat a request
		// after a 408 (RFC 9110, section 15.5.9), and then show their new
		// certificate. Under HTTP/2 the header becomes a GOAWAY.
		w.Header().Set("Connection", "close")
		p := api.NewError(http.StatusRequestTimeout, "stale-connection", err.Error())
		p.Code = "unauthorized" // for the log and the metric
		return p
	}

	w.Header().Add("WWW-Authenticate", `Bearer realm="journald"`)
	if control.SignIn() == nil {
		// Without a sign-in page, make browsers prompt for a token.
		w.Header().Add("WWW-Authenticate",
			`Basic realm="journald: any user, and a token as the password"`)
	}

	detail := "authentication is required: send a token (Authorization: Bearer), or a client certificate"
	if err != nil {
		detail = err.Error()
	} else if control.SignIn() != nil {
		detail += "; in a browser, sign in at " + control.SignIn().BasePath() + signInPath
	}
	return api.NewError(http.StatusUnauthorized, "unauthorized", detail)
}

// namedComponent returns the group and the component that the path or the query
// names. They are empty if it names none.
func namedComponent(r *http.Request) (group, component string) {
	if group = r.PathValue("group"); group != "" {
		return group, r.PathValue("component")
	}
	query := r.URL.Query()
	return query.Get("group"), query.Get("component")
}

// allows reports whether the rules give id this right for the part of the
// journal that r concerns. A right for the whole journal satisfies every scope.
// The scope eachEvent always passes, since the handler does the checking.
func (need requiredRight) allows(rules access.Rules, id *access.Identity, r *http.Request) bool {
	if need.scope == eachEvent || rules.Allow(id, need.verb, allGroups, allComponents) != nil {
		return true
	}

	group, component := namedComponent(r)
	switch need.scope {
	case namedGroup:
		return rules.Allow(id, need.verb, group, component) != nil
	case filteredList:
		return service.NewPart(rules, id).Overlaps(group, component)
	case anyPart:
		return service.NewPart(rules, id).Overlaps(allGroups, allComponents)
	case ownCandidate:
		isSelf := id.MayBe(r.PathValue("candidate")) &&
			rules.AllowSome(id, access.Speak, group) != nil
		return isSelf || rules.Allow(id, need.verb, group, allComponents) != nil
	}
	return false
}

// refuse answers a request that has not reached its route.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, p *api.Error) {
	s.auditRefusal(r, service.Call{}, p)
	writeError(w, p)
}

// auditRefusal leaves the traces of err if it is a refusal. It completes the call from the request.
func (s *Server) auditRefusal(r *http.Request, call service.Call, err error) {
	if err == nil {
		return
	}
	// The route's pattern is logged, because the path and query may contain secrets.
	call.Route, call.From = metrics.RouteLabel(r.Pattern), r.RemoteAddr
	call.IsDryRun, _ = parseBool(r.URL.Query(), "dryRun") // false if invalid
	call.Subject = refusals.Subject{Group: r.PathValue("group"), Component: r.PathValue("component"), Candidate: r.PathValue("candidate")}
	call.Credentials = access.FingerprintOf(r)
	s.service.Audit(r.Context(), call, err)
}
