// Package observer records the elections of other systems as terms.
//
// A [Source], such as Kubernetes or etcd, reports the state of each election
// that it finds. The [Recorder] compares that state with the journal, and
// appends the events that are missing: a grant and a confirmation when somebody
// has acquired a lock, and a revoke when the lock is free again. An unchanged
// state adds no record, however often it is reported.
//
// If a service reports a holding itself, its term counts, and the holder of the
// lock is recorded for comparison (service.go).
//
// Sources write nothing to their backend.
package observer
