name: no-host-starts-a-job
about: A host that can't start a job leaves the run to the others. If none of them takes it within a minute, an alert lasts until a run succeeds.
policy: {election: managed}
# rule NotStarted, rule RunFailed
steps:
  - join: {candidate: a, incarnation: 1, components: [web], job: true, oncePer: 1h}
  - confirm: {component: web, session: S1, address: "http://web"}
  - leave: {candidate: a, incarnation: 1, reason: "failed: its command was not started: terminated"}
  - advance: 50s
  - expect: {view: {web: {phase: vacant}}, alerts: []}
  - advance: 20s
  - expect: {alerts: [RunFailed]}
  - join: {candidate: b, incarnation: 1, components: [web], job: true, oncePer: 1h, waited: 70s}
  - confirm: {component: web, session: S2, address: "http://web"}
  - expect: {alerts: [RunFailed]}
  - leave: {candidate: b, incarnation: 1, reason: "finished"}
  - join: {candidate: c, incarnation: 1, components: [web], job: true, oncePer: 1h, waited: 70s}
  - leave: {candidate: c, incarnation: 1, reason: "failed: its command was not started: its host fails a check"}
  - advance: 1h
  - expect: {alerts: []}
  - join: {candidate: c, incarnation: 2, components: [web], job: true, oncePer: 1h}
  - leave: {candidate: c, incarnation: 2, reason: "failed: its command was not started: its host fails a check"}
  - advance: 70s
  - expect: {alerts: [RunFailed]}
