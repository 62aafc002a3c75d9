name: a-restarted-leader-ignores-its-order
about: One term stays with a former process, the other passes to the new one. That is told to step down, and doesn't.
policy: {election: external, health: {failureThreshold: 1, staleAfter: 10s}, lease: {releaseWithin: 3s}}
steps:
  - join:    {candidate: node-1, components: [a]}
  - grant:   {component: a, candidate: node-1, session: S1}
  - confirm: {component: a, session: S1, address: "node-1:1"}
  - join:    {candidate: node-2, components: [b]}
  - health:  {candidate: node-2, status: pass}
  - advance: 1s
  - grant:   {component: b, candidate: node-1, session: S2}
  - confirm: {component: b, session: S2, address: "node-1:2"}
  - join:    {candidate: node-1, incarnation: "2", components: [a]}
  - advance: 1s
  - health:  {candidate: node-1, incarnation: "2", status: fail}
  - advance: 62s
  - expect:  {alerts: [LeaderSilent, LeaderUnhealthy]}
  - advance: 1s
  - expect:  {alerts: [LeaderSilent, LeaderUnhealthy, YieldIgnored]}
