name: a-pause-ends-yield-blocked
about: The leader fails with nobody fit beside it. During a pause somebody fit joins, so that the reason of the alert is gone.
policy: {election: external, health: {failureThreshold: 1}}
# rule YieldBlocked
steps:
  - join:   {candidate: k1, components: [a]}
  - grant:  {component: a, candidate: k1, session: S1}
  - health: {candidate: k1, status: fail}
  - expect: {alerts: [YieldBlocked]}
  - pause:  {}
  - join:   {candidate: k2, components: [a]}
  - health: {candidate: k2, status: pass}
  - expect: {alerts: []}
