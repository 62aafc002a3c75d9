name: the-only-successor-dies-in-a-pause
about: A pause keeps an unhealthy leader. Then its standby misses three heartbeats, so the page says that nobody can take over.
policy: {election: external, health: {failureThreshold: 1}}
steps:
  - join:    {candidate: node-1, components: [primary]}
  - join:    {candidate: node-2, components: [primary]}
  - health:  {candidate: node-2, status: pass}
  - grant:   {component: primary, candidate: node-1, session: S1}
  - confirm: {component: primary, session: S1, address: "node-1:5432"}
  - pause:   {}
  - health:  {candidate: node-1, status: fail}
  - silent:  node-2
  - advance: 14s
  - expect:  {decisions: []}
  - advance: 2s
  - expect:  {decisions: [{hold: {session: S1}}]}
  - advance: 15s
  - expect:  {alerts: [YieldBlocked]}
