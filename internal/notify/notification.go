package notify

import (
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
)

// Kinds of notifications.
const (
	kindLeader   = "leader"
	kindAlert    = "alert"
	kindResolved = "resolved"
	kindTest     = "test"
)

// Names of the notifications that are no alerts, for receivers that need a name.
const (
	leaderChanged = "LeaderChanged"
	testName      = "NotificationTest"
)

// notification is one piece of news. Its JSON is part of a webhook's message.
type notification struct {
	Kind      string    `json:"kind"`
	Sequence  uint64    `json:"sequence"` // of its record, which has no other notification
	Time      time.Time `json:"time"`
	Group     string    `json:"group,omitzero"`
	Component string    `json:"component,omitzero"`

	Leader   string        `json:"leader,omitzero"`
	Previous string        `json:"previous,omitzero"`
	Epoch    journal.Epoch `json:"epoch,omitzero"`
	Address  string        `json:"address,omitzero"`

	// These are set for a change of leader and for NoLeader. At the end of a crash loop, Downtime counts from its first failure.
	Cause    *words.Cause `json:"cause,omitzero"` // why the previous leader has stopped
	Downtime float64      `json:"downtimeSeconds,omitzero"`
	Delays   []string     `json:"delays,omitempty"` // what has made the downtime long

	Alert    string `json:"alert,omitzero"`
	Severity string `json:"severity,omitzero"`
	Reason   string `json:"reason,omitzero"`

	Text string `json:"text"`
	Link string `json:"link"`

	why string // the part of Text that `journald why` says

	page  share  // zero unless its alert has a page
	about string // the component of Text, if Component has become that of the page

	awaitsStop bool // the previous leader's report of its stop may still be on its way

	// mayLeaveGaps is set if its message may lack some notifications between the first and the last, since they are held.
	mayLeaveGaps bool

	finding *finding // nil unless it is about journald itself

	isLastTry bool // the receiver has rejected it, and accepted a later one

	// amends is the sequence of a notification that this one replaces, unless that was sent.
	amends uint64
}

func (n *notification) subject() string { return strings.Trim(n.Group+"/"+n.Component, "/") }

// messageID identifies a message. The time tells those of different journals apart.
func messageID(message []notification) string {
	first, last := &message[0], &message[len(message)-1]
	if f := first.finding; f != nil { // its id has a user's text, such as the name of an instance
		hash := fnv.New64a()
		fmt.Fprint(hash, f.ID)
		return fmt.Sprintf("finding-%d-%s-%d", hash.Sum64(), f.Kind, f.Time.UnixNano())
	}
	id := fmt.Sprintf("%d-%d-%d", first.Sequence, last.Sequence, last.Time.UnixNano())
	if len(message) == 1 || !first.mayLeaveGaps {
		return id
	}
	// A receiver that drops a known id would lose what another message with the same ends has in between.
	sequences := fnv.New64a()
	for i := range message {
		fmt.Fprintln(sequences, message[i].Sequence)
	}
	return fmt.Sprintf("%s-%d", id, sequences.Sum64())
}
