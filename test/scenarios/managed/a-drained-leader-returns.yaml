name: a-drained-leader-returns
about: The only successor fails after a drain. The excluded leader is better than none.
policy: {election: managed}
# rule Fallback
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - exclude: {candidate: a}
  - transfer: {component: web}
  - release: {component: web, session: S1, reason: yielded}
  - confirm: {component: web, session: S2, address: "http://web"}
  - expect: {view: {web: {candidate: b}}}
  - leave: {candidate: b, incarnation: 1, reason: "failed: exit code 3"}
  - expect: {view: {web: {candidate: a}}}
