name: a-crash-loop-is-one-outage
about: A supervisor restarts a program that fails after two seconds. No single gap is long enough for the alert, which ends only when a term has lasted.
policy: {election: managed}
# rule CrashLoop
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - leave: {candidate: a, incarnation: 1, reason: "failed: exit code 3"}
  - advance: 20s
  - join: {candidate: a, incarnation: 2, components: [web]}
  - confirm: {component: web, session: S2, address: "http://web"}
  - advance: 2s
  - leave: {candidate: a, incarnation: 2, reason: "failed: exit code 3"}
  - join: {candidate: a, incarnation: 3, components: [web]}
  - confirm: {component: web, session: S3, address: "http://web"}
  - leave: {candidate: a, incarnation: 3, reason: "failed: exit code 3"}
  - advance: 7s
  - expect: {alerts: [CandidateFailing]}
  - advance: 1s
  - expect: {alerts: [CandidateFailing, NoLeader]}
  - join: {candidate: a, incarnation: 4, components: [web]}
  - confirm: {component: web, session: S4, address: "http://web"}
  - advance: 59s
  - expect: {alerts: [CandidateFailing, NoLeader]}
  - advance: 1s
  - expect: {alerts: []}
