name: a-drained-leader-stays-if-its-successor-is-gone
about: The only successor leaves while a drained leader is stopping. The excluded leader is elected again at its release.
policy: {election: managed}
# rule Fallback
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - exclude: {candidate: a}
  - transfer: {component: web}
  - leave: {candidate: b, incarnation: 1}
  - release: {component: web, session: S1, reason: yielded}
  - confirm: {component: web, session: S2, address: "http://web"}
  - expect: {view: {web: {candidate: a, session: S2}}}
