package server

// Alive is the old name of [HeartbeatStore].
//
// Deprecated: use [HeartbeatStore].
type Alive = HeartbeatStore

// Size is the old name of [JournalSize].
//
// Deprecated: use [JournalSize].
type Size = JournalSize
