// Package agent takes part in leader elections on behalf of another process,
// which need not know of journald. An [Agent] runs beside that process. It runs
// health checks, reports their results to the journal and renews the
// candidate's heartbeat. It controls the process through hooks, which are HTTP
// requests, programs or Go functions.
//
// In an external election the process keeps its own elector. The agent makes it
// give up its leadership when it has to yield. If the process publishes no terms
// itself, the agent asks it for its [Role], and reports them.
//
// In a managed group journald elects, and the agent starts and stops the
// process's leadership. It releases a term only when the hook OnRevoked has
// succeeded. Until then nobody else is elected, unless the lease expires.
//
// # Limits
//
// If the journal is unreachable, a third of the lease is left for the process
// to stop in. A process that takes longer leads beside the next leader. So does
// one whose embedded agent was killed or frozen, since only `journald agent` has a
// [Guard]. Pass the epoch in each hook's [Notice] to the systems that the process
// writes to, as a fencing token.
//
// Before each renewal of the lease the agent writes to a disk. If the write
// hangs, the lease expires, provided that another candidate can take over. If
// it fails, the lease is renewed, and the health checks decide. A hook or a
// check that hangs does not delay renewals.
package agent
