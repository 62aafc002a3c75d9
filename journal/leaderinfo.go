package journal

import "maps"

// LeaderInfo tells clients how to reach a leader. It is the value that journald
// publishes in backends such as Kubernetes and ZooKeeper.
type LeaderInfo struct {
	// Session identifies one grant of leadership. A candidate that is elected
	// again has a new session, even if its address stays the same.
	Session    string            `json:"session"`
	Candidate  string            `json:"candidate,omitzero"`
	Address    string            `json:"address"`
	Properties map[string]string `json:"properties,omitempty"`
}

// Equal reports whether both are the same in every field. Missing and empty
// properties are equal. Two nil values are equal, nil and a value are not.
func (l *LeaderInfo) Equal(other *LeaderInfo) bool {
	if l == nil || other == nil {
		return l == other
	}
	return l.Session == other.Session &&
		l.Candidate == other.Candidate &&
		l.Address == other.Address &&
		maps.Equal(l.Properties, other.Properties)
}
