name: a-paused-group-raises-yield-blocked
about: The rate of yields is reached and the leader fails, but its term began with a failed last run. It pages in a paused group too.
policy: {election: external, health: {failureThreshold: 1, maxYields: 1}}
# rule YieldBlocked
steps:
  - join:   {candidate: k1, components: [a]}
  - join:   {candidate: k2, components: [a]}
  - health: {candidate: k2, status: pass}
  - grant:  {component: a, candidate: k1, session: S1}
  - health: {candidate: k1, status: fail}
  - expect: {view: {a: {yield: {to: k2}}}}
  - pause:  {}
  - grant:  {component: a, candidate: k1, session: S2}
  - confirm: {component: a, session: S2, address: "k1:1"}
  - advance: 30s
  - expect: {view: {a: {yield: none}}, alerts: [YieldBlocked]}
