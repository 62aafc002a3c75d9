package replay

import (
	"time"

	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Entry is an event in a replay: something that happened according to the
// journal. Fields that don't apply to its kind are empty.
type Entry struct {
	// What is the kind of the entry, one of [EntryKinds].
	What string `json:"what"`

	// Sequence is the record that showed it. An entry that has not ended at
	// the end of the range has the sequence of the newest record.
	Sequence uint64 `json:"sequence"`

	// Time is the record's time. It never decreases from entry to entry.
	Time   time.Time `json:"time"`
	Source string    `json:"source,omitzero"`

	// Sender is the sender of the record, as [journal.Event.Sender] has it.
	// It is set if it is verified, and for orders.
	Sender string `json:"sender,omitzero"`

	// Answers is the pending order that this one approves or rejects.
	Answers uint64 `json:"answers,omitzero"`

	Group     string `json:"group,omitzero"`
	Component string `json:"component,omitzero"` // empty if the entry concerns the group
	Candidate string `json:"candidate,omitzero"`
	Session   string `json:"session,omitzero"`
	Epoch     uint64 `json:"epoch,omitzero"`

	// To is the candidate that a yield or a transfer names as the
	// successor. For a health run it is the status of the check.
	To string `json:"to,omitzero"`

	// Name is the name of an alert, an anomaly or a check. For an order and
	// an ignored record it is the event's kind.
	Name string `json:"name,omitzero"`

	Address string `json:"address,omitzero"`
	Target  string `json:"target,omitzero"`

	// Attempts counts the confirms and retries of a term until this one, or
	// the attempts of a push.
	Attempts int `json:"attempts,omitzero"`

	// Since is the start of a period that ends with this entry. For a gap
	// or an unconfirmed term, it is not before the start of the range.
	Since  time.Time       `json:"since,omitzero"`
	Lasted policy.Duration `json:"lasted,omitzero"` // duration from Since to Time
	Open   bool            `json:"open,omitzero"`   // the period has not ended at the end of the range

	Verdict view.Verdict `json:"verdict,omitzero"` // verdict of an ignored record or a pending order
	Reason  string       `json:"reason,omitzero"`
	Causes  []Cause      `json:"causes,omitempty"` // of a decision
	Says    string       `json:"says"`             // the entry in words, as a sentence
}

// Cause is a record that led to a decision.
type Cause struct {
	Sequence uint64 `json:"sequence"`
	Says     string `json:"says"`
}

// Kinds of entries that other packages select by name. [EntryKinds] lists all.
const (
	// Gap is a period in which no candidate led, although one could have
	// led or the targets still showed a leader.
	Gap = "gap"

	// Unconfirmed is a period in which a term was open and its holder had
	// not confirmed its address.
	Unconfirmed = "unconfirmed"

	// Unobserved is a period in which an observer could not observe its
	// elections. The leaders in it are not known.
	Unobserved = "unobserved"
)

// The other kinds of entries.
const (
	kindTakeover     = "takeover"
	kindOrder        = "order"
	kindRefused      = "refused"
	kindJoined       = "joined"
	kindLeft         = "left"
	kindHealthRun    = "health"
	kindSilent       = "silent"
	kindTermBegan    = "term"
	kindTermEnded    = "ended"
	kindOverlap      = "overlap"
	kindOverlapEnded = "overlap-ended"
	kindConfirmed    = "confirmed"
	kindRetry        = "retry"
	kindReady        = "ready"
	kindReleased     = "released"
	kindWithdrawn    = "withdrawn"
	kindPublished    = "published"
	kindPushFailed   = "push-failed"
	kindRepaired     = "repaired"
	kindDrift        = "drift"
	kindUnpublished  = "unpublished"
	kindAnomaly      = "anomaly"
	kindObserverGap  = "observer-gap"
	kindYield        = "yield"
	kindHold         = "hold"
	kindAlert        = "alert"
	kindAlertCleared = "clear"
	kindIgnored      = "ignored"
)

// EntryKinds returns all kinds that an entry may have.
func EntryKinds() []string {
	return []string{
		kindTermBegan, kindConfirmed, kindTermEnded, Gap, Unconfirmed, Unobserved, kindOverlap, kindOverlapEnded,
		kindRetry, kindReady, kindReleased, kindWithdrawn,
		kindPublished, kindPushFailed, kindRepaired, kindDrift, kindUnpublished, kindAnomaly, kindObserverGap,
		kindJoined, kindLeft, kindHealthRun, kindSilent, kindYield, kindHold, kindAlert, kindAlertCleared,
		kindOrder, kindRefused, kindTakeover, kindIgnored,
	}
}
