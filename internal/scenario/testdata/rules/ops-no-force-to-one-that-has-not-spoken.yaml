name: ops-no-force-to-one-that-has-not-spoken  # rule Transfer
about: An operator forces the lead onto a former leader whose lease lapsed and that has not spoken since. The present one is left alone.
policy: {election: managed}
steps:
  - join: {candidate: a, components: [x]}
  - join: {candidate: b, components: [x]}
  - health: {candidate: a, status: pass}
  - health: {candidate: b, status: pass}
  - confirm: {component: x, session: S1, address: h}
  - transfer: {component: x, to: b, force: true}
  - advance: 40s
  - confirm: {component: x, session: S2, address: h}
  - transfer: {component: x, to: a, force: true}
  - expect: {view: {x: {candidate: b, yield: none}}, alerts: []}
