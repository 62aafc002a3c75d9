package journal

import (
	"strings"
)

// Role is the part that the sender of an event plays. A source begins with it,
// as in candidate/web-1.
type Role string

// The roles that the rules tell apart. A source may also have another one.
const (
	RoleCandidate Role = "candidate"
	RoleObserver  Role = "observer"
	RoleOperator  Role = "operator"
	RoleProjector Role = "projector"
)

// Source returns the source for a sender in this role. The name must be valid in
// a URI reference.
func (r Role) Source(name string) string { return string(r) + "/" + name }

// SplitSource returns the role in a source, and the name after it. The role is
// empty if the source has no slash.
func SplitSource(source string) (role Role, name string) {
	if first, name, ok := strings.Cut(source, "/"); ok {
		return Role(first), name
	}
	return "", source
}

// Role returns the role of the event's sender.
func (e *Event) Role() Role {
	const candidate, projector = string(RoleCandidate) + "/", string(RoleProjector) + "/"
	switch e.Source[:min(len(e.Source), len(candidate))] { // the fold asks several times for each record
	case candidate:
		return RoleCandidate
	case projector:
		return RoleProjector
	}
	role, _ := SplitSource(e.Source)
	return role
}

// hasRole reports whether a source consists of a role and a name.
func hasRole(source string, want Role) bool {
	role, name := SplitSource(source)
	return role == want && name != ""
}

// embeddedOrder returns the fields that the events of operators have in common.
// [OrderOf] uses it to find out whether an event is one of them.
func (o *Order) embeddedOrder() *Order { return o }

// SourceOf derives a default for [Event.Source] from an event's data:
// operator/<actor> for an order, and candidate/<candidate> for a service's
// report. It returns "" if the data names neither.
func SourceOf(data Data) string {
	if o := OrderOf(data); o != nil {
		return sourceOfRole(RoleOperator, o.Actor)
	}

	switch d := data.(type) {
	case *Join:
		return sourceOfRole(RoleCandidate, d.Candidate)
	case *Leave:
		return sourceOfRole(RoleCandidate, d.Candidate)
	case *Grant:
		return sourceOfRole(RoleCandidate, d.Candidate)
	case *Revoke:
		return sourceOfRole(RoleCandidate, d.Candidate)
	case *Confirm:
		return sourceOfRole(RoleCandidate, d.Candidate)
	case *Health:
		return sourceOfRole(RoleCandidate, d.Candidate)
	case *Withdraw:
		return sourceOfRole(RoleOperator, d.Actor)
	}
	return ""
}

// sourceOfRole returns the source for a role and a name. The name is escaped, because
// CloudEvents requires the source to be a URI reference.
func sourceOfRole(role Role, name string) string {
	if name == "" {
		return ""
	}
	return role.Source(escape(name, ".~@:"))
}
