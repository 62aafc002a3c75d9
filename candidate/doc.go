// Package candidate makes a Go service take part in leader elections. [Run]
// joins a group as a candidate, and runs the leader's work while the candidate
// leads.
//
// In a managed group journald elects. The work of a term starts once the
// journal has applied the candidate's confirmation. The work's context ends
// when the service has to yield, when the journal has closed the term, or when
// the lease may expire.
//
// # Leases
//
// The lease of a candidate counts from before the request that renewed it. If
// two thirds of it pass without a renewal, the work's context ends; the last
// third is left for the work to stop. This holds even if a request or a disk
// hangs.
//
// Work that may take longer to stop calls [Term.Held] before each step that
// must not happen twice. A lease can't stop a request that is already on its
// way, so pass [Term.Epoch] to the systems that the leader writes to, as a
// fencing token.
//
// # External elections
//
// With an [Elector] the service keeps its own election. journald records its
// terms, shows the leader to clients, and asks an unhealthy leader to yield.
// The elector alone decides about leadership, also while journald is
// unreachable.
//
// A candidate keeps one connection open to follow its state in the journal,
// and renews its heartbeat every few seconds. Heartbeats leave no records.
package candidate
