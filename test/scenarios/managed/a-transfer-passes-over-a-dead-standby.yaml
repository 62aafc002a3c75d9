name: a-transfer-passes-over-a-dead-standby
about: The best standby has just died, and its lease is still valid. The leader stays until another one has answered.
policy: {election: managed}
# rule SignOfLife
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - join: {candidate: c, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - silent: b
  - transfer: {component: web}
  - advance: 9s
  - expect: {without: [yield]}
  - advance: 1s
  - expect: {decisions: [{yield: {to: c}}]}
