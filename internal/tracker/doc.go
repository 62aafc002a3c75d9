// Package tracker tells who led when, how long nobody did, what is not known, and why each
// term has ended. Every answer of journald stores or prints what it yields.
//
// The view dates each change, and names the records behind it. The tracker reads that in two ways,
// which share their definitions:
//
//	Track   follows the records, for questions about a range: report, timeline, replay, metrics
//	Reader  looks at one view and fetches single records: history, why, notifications
//
// The journal often learns of a change late. A Track then yields a correction of
// what it has said, and a Reader finds the view corrected.
//
// The package has no clock and does no I/O.
package tracker
