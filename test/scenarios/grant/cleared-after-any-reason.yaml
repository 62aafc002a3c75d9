name: cleared-after-any-reason
about: With onRevoke clear, the words of a revoke do not decide whether the leader is missed (rule NoLeader).
policy: {election: external, onRevoke: clear}
steps:
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - revoke:  {component: web, session: S1, reason: crashed}
  - advance: 30s
  - expect:  {alerts: [NoLeader]}
