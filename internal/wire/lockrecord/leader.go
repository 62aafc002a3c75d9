package lockrecord

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Kubernetes also uses Leases for purposes other than leader election. These
// constants identify such Leases.
const (
	// NodeNamespace is the namespace of the nodes' heartbeats.
	NodeNamespace = "kube-node-lease"

	// APIServerLabel is a label of the Leases that identify API servers.
	APIServerLabel = "apiserver.kubernetes.io/identity"
)

// Taken is the name that journald writes into a lock in place of its holder, to
// force a new election.
const Taken = view.Reelection

// Leader describes the holder of the lock. It returns nil if the lock is free
// or [Taken]. If the holder's identity is a URL, it is also the address.
//
// journald identifies each term of leadership by a session ID, which a
// Kubernetes lock does not have. Leader derives one from the fields that change
// when the lock is acquired, but not when it is renewed.
func (r *Record) Leader() *journal.LeaderInfo {
	if r.Holder == "" || r.Holder == Taken {
		return nil
	}
	leader := &journal.LeaderInfo{
		Candidate: validname.Of(r.Holder),
		Session:   validname.Of(fmt.Sprintf("%s/%s/%d", r.Holder, r.Acquired, r.Transitions)),
	}
	if u, err := url.Parse(r.Holder); err == nil && u.Scheme != "" && u.Host != "" {
		leader.Address = r.Holder
	}
	return leader
}

// FlinkPrefix is the prefix of the keys with the leaders of a Flink cluster, in
// the data of its ConfigMap: LEADER_PREFIX in Flink's class Constants.
const FlinkPrefix = "org.apache.flink.k8s.leader."

// ParseFlinkLeader parses "SESSION,ADDRESS", the value of a key with
// [FlinkPrefix], in the same way as Flink does. It returns nil if the value is
// invalid.
func ParseFlinkLeader(value string) *journal.LeaderInfo {
	session, address, ok := strings.Cut(value, ",")
	if !ok || address == "" {
		return nil
	}
	session, ok = normalizeJavaUUID(session)
	if !ok {
		return nil
	}
	return &journal.LeaderInfo{Session: session, Address: address}
}

// normalizeJavaUUID returns the canonical form of a UUID. Like Java's
// UUID.fromString, it accepts groups of the wrong width, as in "1-2-3-4-5". A
// short group is padded with zeros, and a long one loses its leading digits.
func normalizeJavaUUID(text string) (string, bool) {
	const (
		maxLength      = 36
		maxGroupDigits = 16 // Java parses each group as a long
		hexDigits      = "0123456789abcdefABCDEF"
	)
	widths := [...]int{8, 4, 4, 4, 12}

	if len(text) > maxLength {
		return "", false
	}
	groups := strings.Split(text, "-")
	if len(groups) != len(widths) {
		return "", false
	}

	for i, digits := range groups {
		if digits == "" || len(digits) > maxGroupDigits || strings.Trim(digits, hexDigits) != "" {
			return "", false
		}
		digits = strings.Repeat("0", max(widths[i]-len(digits), 0)) + digits
		groups[i] = strings.ToLower(digits[len(digits)-widths[i]:])
	}
	return strings.Join(groups, "-"), true
}
