// Package sessions lets test scenarios use readable session ids on real
// backends. A scenario calls a leader's session "S1", but Flink's storage
// formats accept only UUIDs. Names are therefore replaced by UUIDs on writing,
// and looked up again on reading.
package sessions

import (
	"context"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/projector"
)

// Names maps each UUID that was handed out back to its session name. It is not
// safe for concurrent use.
type Names map[uuid.UUID]string

// UUID derives a deterministic UUID from a session name, and records it in n.
func (n Names) UUID(session string) uuid.UUID {
	id := uuid.NewSHA1(uuid.NameSpaceOID, []byte(session))
	n[id] = session
	return id
}

// Target wraps target so that it writes UUIDs in place of session names.
func (n Names) Target(target projector.Target) projector.Target {
	return &uuidTarget{Target: target, names: n}
}

type uuidTarget struct {
	projector.Target
	names Names
}

// Push implements [projector.Target]. It works on a copy, since doc belongs to
// the caller.
func (t *uuidTarget) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	copied := *doc
	copied.Entries = make(map[string]projector.Entry, len(doc.Entries))
	for name, entry := range doc.Entries {
		if entry.Leader != nil {
			leader := *entry.Leader
			leader.Session = t.names.UUID(leader.Session).String()
			entry.Leader = &leader
		}
		copied.Entries[name] = entry
	}
	return t.Target.Push(ctx, &copied)
}
