// Package server is journald's HTTP API: it stores events, and shows the
// journal and the view.
//
// An answer of 201 means that the events are on disk. A refused request stores
// nothing. Errors are answered as problem+json (RFC 9457), which names the
// field and, in a batch, the event.
//
// Answers come from the view of this instance, which may be a moment behind the
// journal. Each answer names the sequence that it is based on. With
// wait=applied a request waits until its events are in the view.
//
// If [Options.Access] supplies identities, requests are authenticated and
// checked against their sender's rights and rate limits. Otherwise everybody may
// do everything. Changes that a browser sends for another site are always
// refused.
package server
