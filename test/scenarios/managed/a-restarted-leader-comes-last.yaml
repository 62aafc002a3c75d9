name: a-restarted-leader-comes-last
about: The leader's process is killed and restarted at once. Its lease is the old process's and expires. An equal candidate has stood by
  all the time, and takes over although the former leader has a higher priority.
policy: {election: managed, lease: {duration: 15s}}
# rule LeaseExpiry
steps:
  - join:    {candidate: db-1, priority: 5}
  - join:    {candidate: db-2}
  - confirm: {component: primary, session: S1, address: "db-1:5432"}
  - join:    {candidate: db-1, incarnation: "2", priority: 5}
  - advance: 16s
  - expect:  {view: {primary: {phase: granted, candidate: db-2}}}
