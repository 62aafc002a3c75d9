name: managed-lapsed-holder-is-not-chosen-elsewhere  # rule Eligibility
about: The lease of a has lapsed and it has not spoken since. Neither the component that it led nor another one is given to it.
policy: {election: managed, health: {staleAfter: 30m}}
steps:
  - join: {candidate: a, components: [x, z]}
  - join: {candidate: b, components: [x]}
  - release: {component: x, session: X1, reason: shutdown}
  - confirm: {component: x, session: X2, address: h}
  - confirm: {component: z, session: Z1, address: h}
  - silent: a
  - advance: 60s
  - alive: a
  - advance: 1s
  - expect: {view: {x: {candidate: b}, z: {candidate: a, phase: confirmed}}, alerts: [NoLeader]}
  - leave: {candidate: b}
  - expect: {view: {x: {candidate: b}}}
