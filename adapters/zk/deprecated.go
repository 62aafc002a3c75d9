package zk

import "github.com/leadership-journal/journald/journal"

// Writes returns the paths that a target writes.
//
// Deprecated: use [WrittenPaths].
func Writes(spec journal.Target) []string { return WrittenPaths(spec) }
