// Package replay reports the events in a journal, or in a range of it, and
// their totals for each component.
//
// A [Source] reads a journal back, from a server, an export or an archive. A
// [Timeline] applies its records to a view and emits an [Entry] for each thing
// that a record started, ended or changed. Memory grows with the view, not with
// the length of the journal.
package replay
