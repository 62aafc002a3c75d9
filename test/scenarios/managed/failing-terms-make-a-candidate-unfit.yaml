name: failing-terms-make-a-candidate-unfit
about: A program fails twice, across a restart. It is held down, fails its trial, waits twice as long, and is forgiven when a term has lasted.
policy: {election: managed, flapping: 20}
# rule FailingTerms, rule CandidateFailing
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - leave: {candidate: a, incarnation: 1, reason: "failed: exit code 3"}
  - join: {candidate: a, incarnation: 2, components: [web]}
  - confirm: {component: web, session: S2, address: "http://web"}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - leave: {candidate: a, incarnation: 2, reason: "failed: exit code 3"}
  - confirm: {component: web, session: S3, address: "http://web"}
  - join: {candidate: a, incarnation: 3, components: [web]}
  - advance: 59s
  - expect: {alerts: [CandidateFailing]}
  - transfer: {component: web}
  - expect: {verdict: invalid}
  - advance: 1s
  - transfer: {component: web}
  - release: {component: web, session: S3, reason: yielded}
  - expect: {view: {web: {candidate: a}}}
  - confirm: {component: web, session: S4, address: "http://web"}
  - release: {component: web, session: S4, reason: failed}
  - confirm: {component: web, session: S5, address: "http://web"}
  - advance: 119s
  - transfer: {component: web}
  - expect: {verdict: invalid}
  - advance: 1s
  - transfer: {component: web}
  - release: {component: web, session: S5, reason: yielded}
  - confirm: {component: web, session: S6, address: "http://web"}
  - advance: 59s
  - expect: {alerts: [CandidateFailing]}
  - advance: 1s
  - expect: {alerts: []}
