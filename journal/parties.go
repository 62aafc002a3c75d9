package journal

// CandidateOf returns the candidate that an event names as its subject, or "".
func CandidateOf(data Data) string {
	switch d := data.(type) {
	case *Join:
		return d.Candidate
	case *Leave:
		return d.Candidate
	case *Grant:
		return d.Candidate
	case *Confirm:
		return d.Candidate
	case *Revoke:
		return d.Candidate
	case *Health:
		return d.Candidate
	case *Stale:
		return d.Candidate
	case *Exclude:
		return d.Candidate
	case *Include:
		return d.Candidate
	}
	return ""
}

// SessionOf returns the session that an event is about, or "".
func SessionOf(data Data) string {
	switch d := data.(type) {
	case *Grant:
		return d.Session
	case *Confirm:
		return d.Session
	case *Revoke:
		return d.Session
	case *Ready:
		return d.Session
	case *Release:
		return d.Session
	case *Retry:
		return d.Session
	case *Withdraw:
		return d.Session
	case *Yield:
		return d.Session
	case *Hold:
		return d.Session
	}
	return ""
}
