name: a-rolling-restart-moves-no-shard-back
about: A restarted worker gets no shard while the next one may be about to restart, and its share once the group is calm.
policy: {election: managed, balance: even}
# rule Balance
steps:
  - join: {candidate: a, incarnation: 1, components: [web, db]}
  - confirm: {component: db, session: S1, address: "http://web"}
  - confirm: {component: web, session: S2, address: "http://web"}
  - join: {candidate: b, incarnation: 1, components: [web, db]}
  - release: {component: db, session: S1, reason: yielded}
  - confirm: {component: db, session: S3, address: "http://web"}
  - leave: {candidate: b, incarnation: 1, reason: "shutdown"}
  - confirm: {component: db, session: S4, address: "http://web"}
  - expect: {view: {db: {candidate: a}}}
  - join: {candidate: b, incarnation: 2, components: [web, db]}
  - advance: 59s
  - expect: {without: [yield]}
  - advance: 1s
  - expect: {decisions: [{yield: {to: b}}]}
