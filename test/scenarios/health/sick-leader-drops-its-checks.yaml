name: sick-leader-drops-its-checks
about: The agent of a failing leader is restarted without health checks. Its old failure does not count for ever.
policy: {election: external}
steps:
  - join:    {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - advance: 30s
  - join:    {candidate: a, incarnation: "2", labels: {leadership-journal.io/agent: "true"}}
  - advance: 89s
  - expect:  {alerts: [YieldBlocked]}
  - advance: 1s
  - expect:  {alerts: []}
