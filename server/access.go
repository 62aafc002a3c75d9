package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"time"

	"github.com/leadership-journal/journald/internal/access"
)

// right is the right that a route needs. The zero value is for routes that
// everybody may use.
type right struct {
	verb  access.Verb
	scope scope
}

// scope is the part of the journal that a request concerns.
type scope int

const (
	// wholeJournal is the scope of requests that are not limited to a group.
	wholeJournal scope = iota

	// named is the group and the component in the path, or in the query.
	named

	// ownCandidate is the candidate in the path. It may use the route
	// itself. Others need the right for the whole group.
	ownCandidate

	// eachEvent means that the handler checks the right for each event
	// that it stores or returns; see attestEvents.
	eachEvent
)

// recheckInterval is the time after which the sender of a stream is verified
// again.
const recheckInterval = 10 * time.Second

// guard returns the handler of a route. It verifies the sender, its limits and
// its rights first, if the configuration has identities.
func (s *Server) guard(rt route) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) (err error) {
		var id *access.Identity
		defer func() { s.traceRefusal(r, id, err) }()
		control := s.opts.Access()
		if control == nil || rt.right.verb == "" {
			return rt.handle(w, r)
		}
		if id, err = control.Identify(r); id == nil {
			return askForCredentials(w, r, control, err)
		}
		if err := s.authorize(control, id, &rt, r); err != nil {
			return err
		}
		if rt.method == http.MethodGet && rt.right.scope != eachEvent && !rt.isStream() {
			// Such a read is the same for all senders, which saves a copy
			// of the request.
			return rt.handle(w, r)
		}
		ctx := access.WithIdentity(r.Context(), id)
		if !rt.isStream() {
			return rt.handle(w, r.WithContext(ctx))
		}
		release, err := s.limiter.Watch(id, control.Limits.For(id).Watchers)
		if err != nil {
			return limitProblem(err)
		}
		defer release()
		streaming, end := context.WithCancel(ctx)
		defer end()
		s.recheckLater(streaming, rt.right, r.Clone(r.Context()), end)
		return rt.handle(w, r.WithContext(streaming))
	}
}

func (s *Server) authorize(control *access.Control, id *access.Identity, rt *route, r *http.Request) error {
	if err := checkSession(id, r); err != nil {
		return err
	}
	if err := s.admitRequest(control, id, rt); err != nil {
		return err
	}
	if rt.right.allows(control.Rules, id, r) {
		return nil
	}
	about := "all groups"
	if rt.right.scope != wholeJournal {
		about = requestScope(r)
	}
	p := forbidden(id, rt.right.verb, about)
	if rt.right.verb == access.Order {
		p.order = &refusedOrder{path.Base(rt.path), r.PathValue("group"), r.PathValue("component")}
	}
	return p
}

// recheckLater ends a stream once its credentials or its right have ended. An
// outage of the issuer ends no stream.
func (s *Server) recheckLater(streaming context.Context, need right, r *http.Request, end func()) {
	time.AfterFunc(s.recheckInterval, func() {
		if streaming.Err() != nil {
			return
		}
		control := s.opts.Access()
		id, err := control.Identify(r)
		if isUnverified(err) || id != nil && need.allows(control.Rules, id, r) {
			s.recheckLater(streaming, need, r, end)
			return
		}
		end()
	})
}

// isUnverified reports whether an error leaves open if credentials are valid.
func isUnverified(err error) bool { return err != nil && !errors.Is(err, access.ErrRefused) }

// askForCredentials answers a request without a verified sender.
func askForCredentials(w http.ResponseWriter, r *http.Request, control *access.Control, err error) error {
	// A sign-in does not help a request that has other credentials.
	hasOthers := r.Header.Get("Authorization") != "" || r.TLS != nil && len(r.TLS.VerifiedChains) > 0
	if r.URL.Path == "/" && control.SignIn() != nil && !hasOthers && !isUnverified(err) {
		redirect(w, signInPath+"?next="+url.QueryEscape(r.URL.RequestURI()))
		return nil
	}
	return credentialsProblem(w, control, err)
}

// credentialsProblem returns the response for the error of an authenticator. A
// nil error means that there are no credentials.
func credentialsProblem(w http.ResponseWriter, control *access.Control, err error) *problemError {
	if isUnverified(err) {
		// The cause names internal addresses, so it is only logged.
		p := newProblem(http.StatusServiceUnavailable, "unavailable",
			"the credentials can't be verified now, since a call to their issuer has failed; nothing was stored; try again")
		p.cause, p.retryAfter = err, time.Second
		p.code = "unverified" // for the log and the metric
		return p
	}
	w.Header().Add("WWW-Authenticate", `Bearer realm="journald"`)
	if control.SignIn() == nil { // browsers then ask for a password
		w.Header().Add("WWW-Authenticate", `Basic realm="journald: any user, and a token as the password"`)
	}
	detail := "journald wants to know its clients: send a token (Authorization: Bearer), or a client certificate"
	if err != nil {
		detail = err.Error()
	}
	return newProblem(http.StatusUnauthorized, "unauthorized", detail)
}

// forbidden returns the error for a sender that lacks a right.
func forbidden(id *access.Identity, verb access.Verb, about string) *problemError {
	return newProblem(http.StatusForbidden, "forbidden", fmt.Sprintf("%s lacks the right %s for %s; "+
		"a rule of auth.rules can give it", id.Name, verb, about))
}

// requestScope describes the part of the journal that a request concerns.
func requestScope(r *http.Request) string {
	group, component := namedComponent(r)
	if group == "" {
		return "all groups"
	}
	if component == "" {
		return "the whole group " + group
	}
	return group + "/" + component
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

func (n right) allows(rules access.Rules, id *access.Identity, r *http.Request) bool {
	if n.scope == eachEvent || rules.Allow(id, n.verb, "", "") != nil {
		return true
	}
	group, component := namedComponent(r)
	switch n.scope {
	case named:
		return rules.Allow(id, n.verb, group, component) != nil
	case ownCandidate:
		own := id.MayBe(r.PathValue("candidate")) && rules.AllowSome(id, access.Speak, group) != nil
		return own || rules.Allow(id, n.verb, group, "") != nil
	}
	return false
}
