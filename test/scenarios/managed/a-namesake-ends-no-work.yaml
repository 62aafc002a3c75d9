name: a-namesake-ends-no-work
about: A second process of the same name is refused until the first has released its term.
policy: {election: managed}
# rule Namesake
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - join: {candidate: a, incarnation: 2, components: [web], defers: true}
  - expect: {verdict: stale}
  - advance: 1m
  - expect: {view: {web: {session: S1}}, alerts: []}
  - leave: {candidate: a, incarnation: 1, reason: "finished"}
  - join: {candidate: a, incarnation: 2, components: [web], defers: true}
  - expect: {verdict: applied, view: {web: {phase: granted}}}
