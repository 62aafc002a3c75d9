name: a-witness-after-a-lapse-is-no-orderly-end
about: The lease has lapsed, and a restart then reports the crash by a leave. The outage goes on.
policy: {election: managed}
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: h1}
  - advance: 20s
  - silent: a
  - advance: 1m
  - expect: {alerts: [NoLeader]}
  - leave: {candidate: a, incarnation: 1, reason: failed}
  - expect: {alerts: [NoLeader]}
