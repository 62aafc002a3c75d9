name: a-restarted-leader-precedes-a-failing-one
about: The leader's process is restarted, and the only other candidate fails its checks. The restarted one leads again.
policy: {election: managed, lease: {duration: 15s}, health: {failureThreshold: 1}}
# rule LeaseExpiry
steps:
  - join:    {candidate: db-1}
  - join:    {candidate: db-2}
  - health:  {candidate: db-2, status: fail, reason: disk full}
  - confirm: {component: primary, session: S1, address: "db-1:5432"}
  - join:    {candidate: db-1, incarnation: "2"}
  - advance: 16s
  - expect:  {view: {primary: {phase: granted, candidate: db-1}}, alerts: []}
