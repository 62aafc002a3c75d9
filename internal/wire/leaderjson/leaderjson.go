// Package leaderjson decodes the JSON description of a leader that journald
// publishes in a backend, such as Kubernetes or ZooKeeper.
package leaderjson

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/leadership-journal/journald/journal"
)

// Decode returns the leader info in a JSON object. It returns nil if the text
// is not JSON, or has neither a session nor an address.
//
// The object may have been edited since journald wrote it. Decode is as lenient
// as the clients that read it: it ignores unknown members, and members of the
// wrong type.
func Decode(text []byte) *journal.LeaderInfo {
	leader := &journal.LeaderInfo{}
	var wrongType *json.UnmarshalTypeError
	if err := json.Unmarshal(text, leader); err != nil && !errors.As(err, &wrongType) {
		return nil
	}
	if leader.Session == "" && leader.Address == "" {
		return nil
	}
	return leader
}

// IsOnlyLeader reports whether a text has a leader, and no members other than a leader's and the given
// ones. Another program's settings may well have an address, so [Decode] can't tell whose text it is.
func IsOnlyLeader(text []byte, others ...string) bool {
	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil {
		return false
	}
	for _, name := range slices.Concat([]string{"session", "candidate", "address", "properties"}, others) {
		delete(members, name)
	}
	return len(members) == 0 && Decode(text) != nil
}
