name: a-revoke-drops-a-replaced-lease
about: A replaced process gives up both its terms in a paused group, the second with a revoke. The downtime counts from then,
  as it does after two releases.
policy: {election: managed, health: {staleAfter: 90s}, lease: {duration: 15s, renewEvery: 4s}}
# rule NoLeader
steps:
  - join: {candidate: k1, incarnation: 1, components: [a, b]}
  - confirm: {component: a, session: S1, address: h1}
  - confirm: {component: b, session: S2, address: h1}
  - pause: {}
  - join: {candidate: k1, incarnation: 2, components: [a, b]}
  - advance: 14s
  - release: {component: a, session: S1, reason: lost}
  - revoke: {component: b, session: S2, reason: shutdown}
  - advance: 29s
  - expect: {alerts: []}
  - advance: 1s
  - expect: {alerts: [NoLeader]}
