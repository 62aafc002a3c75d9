package kv

import (
	"fmt"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/journal"
)

// Leader is the JSON value that clients read from a component's key:
//
//	{"sequence":120,"epoch":118,"phase":"confirmed","leader":{...}}
type Leader struct {
	// Sequence is the position of the journal record that last changed one of
	// the other fields. A value is never replaced by one with a lower sequence.
	Sequence uint64 `json:"sequence"`

	// Epoch identifies the term of leadership, and rises with each new one.
	Epoch uint64 `json:"epoch"`

	Phase  string              `json:"phase"`  // state of the term: vacant, granted or confirmed
	Leader *journal.LeaderInfo `json:"leader"` // leader info; null if there is no leader
}

// entry is the content of a key at one revision.
type entry struct {
	revision uint64 // revision of the key; 0 if it never existed
	leader   Leader
	valid    bool // false if the key was deleted or has an invalid value
}

func (l Leader) encode() ([]byte, error) {
	text, err := json.Marshal(l, json.Deterministic(true))
	if err != nil {
		return nil, fmt.Errorf("encode a leader: %w", err)
	}
	return text, nil
}

// decode decodes a value. It ignores unknown members.
func decode(text []byte) (l Leader, valid bool) {
	if err := json.Unmarshal(text, &l); err != nil {
		return Leader{}, false
	}
	return l, true
}

func (l Leader) equal(other Leader) bool {
	return l.Sequence == other.Sequence &&
		l.Epoch == other.Epoch &&
		l.Phase == other.Phase &&
		l.Leader.Equal(other.Leader)
}
