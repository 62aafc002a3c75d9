name: a-pause-ends-no-page
about: The leader fails with nobody fit beside it. During a pause somebody fit joins, but the leader stays, and so does its page.
policy: {election: external, health: {failureThreshold: 1}}
# rule YieldBlocked
steps:
  - join:   {candidate: k1, components: [a]}
  - grant:  {component: a, candidate: k1, session: S1}
  - confirm: {component: a, session: S1, address: "k1:1"}
  - health: {candidate: k1, status: fail}
  - advance: 30s
  - expect: {alerts: [YieldBlocked]}
  - pause:  {}
  - join:   {candidate: k2, components: [a]}
  - health: {candidate: k2, status: pass}
  - expect: {alerts: [YieldBlocked]}
