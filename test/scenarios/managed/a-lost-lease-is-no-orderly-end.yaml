name: a-lost-lease-is-no-orderly-end
about: The only candidate loses its lease, says so and exits.
policy: {election: managed}
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - release: {component: web, session: S1, reason: lost}
  - leave: {candidate: a, incarnation: 1, reason: "shutdown"}
  - advance: 30s
  - expect: {alerts: [NoLeader]}
