package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/lib/redact"
)

// oldServerError means that the server lacks a route or a query parameter that
// this program has sent.
type oldServerError struct {
	server    string
	parameter string // empty for a route
}

func (e *oldServerError) Error() string {
	return fmt.Sprintf("journald at %s is too old for this command; upgrade it, or ask another instance with --server",
		redact.Servers(e.server))
}

// explainOldServer replaces the refusal of an unknown route or parameter.
func (r *Remote) explainOldServer(err error) error {
	p, ok := errors.AsType[*Problem](err)
	if !ok {
		return err
	}
	switch strings.TrimPrefix(p.Type, api.ProblemPrefix) {
	case "no-route", "method":
		return UsageError(&oldServerError{server: r.Server})
	case "bad-query":
		// The two released wordings are all that tells an unknown parameter from
		// a wrong value.
		if len(p.Errors) == 1 && (strings.HasPrefix(p.Errors[0].Problem, "is unknown;") ||
			strings.HasPrefix(p.Errors[0].Problem, "is not known here")) {
			return UsageError(&oldServerError{server: r.Server, parameter: p.Errors[0].Field})
		}
	}
	return err
}

// dropUnknownFilter removes the filter of /v1/groups that err reports as unknown,
// and reports whether there is one. A server without ended lists all elections.
func dropUnknownFilter(err error, query url.Values) bool {
	old, ok := errors.AsType[*oldServerError](err)
	if !ok || !query.Has(old.parameter) || !slices.Contains([]string{"group", "component", "ended"}, old.parameter) {
		return false
	}
	query.Del(old.parameter)
	return true
}

// filterGroups applies the filters of /v1/groups, for a server that lacks them.
func filterGroups(all []api.GroupRow, group, component string) ([]api.GroupRow, error) {
	i := slices.IndexFunc(all, func(g api.GroupRow) bool { return g.Name == group })
	if i < 0 {
		return nil, UnknownName("no-group", &api.UnknownName{Group: group})
	}
	found := all[i]
	if component != AnyComponent {
		found.Candidates = nil
		found.Components = slices.DeleteFunc(found.Components, func(c api.ComponentRow) bool { return c.Component != component })
		if len(found.Components) == 0 {
			return nil, UnknownName("no-component", &api.UnknownName{Group: group, Component: component})
		}
	}
	return []api.GroupRow{found}, nil
}

// UnknownName returns the server's error for a name that does not exist.
func UnknownName(code string, name *api.UnknownName) error {
	return &Problem{Problem: api.Problem{Type: api.ProblemPrefix + code, Status: http.StatusNotFound, UnknownName: name}}
}
