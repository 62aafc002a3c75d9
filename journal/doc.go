// Package journal defines the events of a leadership journal: one envelope, one
// Go type for each kind of event, and the checks that an event must pass before
// it is stored. docs/reference/api.md lists the kinds.
//
// An event is a CloudEvents 1.0 event in JSON structured mode. Its group, its
// component and its kind determine its subject in the journal. Events are
// ordered by the sequence that the journal gives them, never by the publisher's
// clock. Unknown members survive decoding and encoding.
//
// The package has no clock and no I/O. A [Log] stores events.
package journal
