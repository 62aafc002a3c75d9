package api

import (
	"errors"

	"github.com/leadership-journal/journald/policy"
)

// ErrLost means that the archive has lost records, and an operator has accepted that.
var ErrLost = errors.New("that history is not known: the archive has lost its records for good")

// Archive is the state of the continuous backup.
type Archive struct {
	Location string `json:"location,omitzero"`

	// Sequence is its newest record. It is missing until the archive was listed.
	Sequence *uint64 `json:"sequence,omitzero"`

	// Lag is the age of the oldest record that it lacks. It is missing if it is not known.
	Lag *policy.Duration `json:"lag,omitzero"`

	Cut   uint64 `json:"cut,omitzero"` // newest record that is only in the archive
	Fault string `json:"fault,omitzero"`
}

// PassiveHeader is in each answer of a passive copy, whose leaders are those of its backup.
const PassiveHeader = "Journald-Passive"

// JournalHeader has a journal's id in the request of a copy to /livez, and its whole identity in the answer of the original.
const JournalHeader = "Journald-Journal"
