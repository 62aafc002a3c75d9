package journal

// embeddedOrder returns the fields that the events of operators have in common.
// [OrderOf] uses it to find out whether an event is one of them.
func (o *Order) embeddedOrder() *Order { return o }

// SourceOf derives a default for [Event.Source] from an event's data:
// operator/<actor> for an order, and candidate/<candidate> for a service's
// report. It returns "" if the data names neither.
func SourceOf(data Data) string {
	if o := OrderOf(data); o != nil {
		return sourceOfRole("operator/", o.Actor)
	}

	switch d := data.(type) {
	case *Join:
		return sourceOfRole("candidate/", d.Candidate)
	case *Leave:
		return sourceOfRole("candidate/", d.Candidate)
	case *Grant:
		return sourceOfRole("candidate/", d.Candidate)
	case *Revoke:
		return sourceOfRole("candidate/", d.Candidate)
	case *Confirm:
		return sourceOfRole("candidate/", d.Candidate)
	case *Health:
		return sourceOfRole("candidate/", d.Candidate)
	case *Withdraw:
		return sourceOfRole("operator/", d.Actor)
	}
	return ""
}

// sourceOfRole appends a name to a role prefix. The name is escaped, because
// CloudEvents requires the source to be a URI reference.
func sourceOfRole(role, name string) string {
	if name == "" {
		return ""
	}
	return role + escape(name, ".~@:")
}
