package sim

import "github.com/leadership-journal/journald/journal/alive"

// Heartbeats is the bucket of heartbeats in memory, for the candidates of one
// group. It is not safe for concurrent use.
type Heartbeats struct {
	Group    string
	Keys     map[string]alive.Entry // by candidate
	Revision uint64                 // of the last write to any key
	Hidden   string                 // a candidate whose heartbeats reach no instance
}

// NewHeartbeats returns an empty bucket.
func NewHeartbeats(group string) *Heartbeats {
	return &Heartbeats{Group: group, Keys: map[string]alive.Entry{}}
}

// Put writes the key of a candidate, and returns its new revision.
func (h *Heartbeats) Put(candidate string, beat alive.Heartbeat) uint64 {
	h.Revision++
	h.Keys[candidate] = alive.Entry{Heartbeat: beat, Revision: h.Revision}
	return h.Revision
}

// Renew is [alive.Bucket.Renew]: it writes the key if that has the revision, and
// returns an [*alive.Conflict] otherwise.
func (h *Heartbeats) Renew(key alive.Key, beat alive.Heartbeat, revision uint64) (uint64, error) {
	found, exists := h.Keys[key.Candidate]
	switch {
	case found.Revision == revision:
		beat.Replaces = revision
		return h.Put(key.Candidate, beat), nil
	case exists:
		return 0, &alive.Conflict{Key: key, Found: &found}
	}
	return 0, &alive.Conflict{Key: key}
}
