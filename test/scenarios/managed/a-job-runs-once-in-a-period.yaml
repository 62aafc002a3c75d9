name: a-job-runs-once-in-a-period
about: Two hosts tick each hour, some seconds early or late. A failed run alerts until the next one succeeds, and the pauses are neither downtime nor flapping.
policy: {election: managed, flapping: 1, health: {window: 2h}}
# rule Job, rule OncePer, rule RunFailed
steps:
  - join: {candidate: a, incarnation: 1, components: [web], job: true, oncePer: 1h}
  - join: {candidate: b, incarnation: 1, components: [web], job: true, oncePer: 1h}
  - confirm: {component: web, session: S1, address: "http://web"}
  - leave: {candidate: a, incarnation: 1, reason: "failed: exit code 3"}
  - expect: {view: {web: {phase: vacant}}, alerts: [RunFailed]}
  - leave: {candidate: b, incarnation: 1, reason: "shutdown"}
  - advance: 59m55s
  - expect: {alerts: [RunFailed]}
  - join: {candidate: b, incarnation: 2, components: [web], job: true, oncePer: 1h}
  - confirm: {component: web, session: S2, address: "http://web"}
  - leave: {candidate: b, incarnation: 2, reason: "finished"}
  - advance: 10s
  - join: {candidate: a, incarnation: 2, components: [web], job: true, oncePer: 1h}
  - advance: 5m
  - expect: {view: {web: {phase: vacant}}, alerts: []}
