name: a-host-is-lost-during-its-run
about: The run is not repeated in its period, but nobody takes it for a success.
policy: {election: managed}
# rule RunFailed
steps:
  - join: {candidate: a, incarnation: 1, components: [web], job: true, oncePer: 1h}
  - join: {candidate: b, incarnation: 1, components: [web], job: true, oncePer: 1h}
  - confirm: {component: web, session: S1, address: "http://web"}
  - silent: a
  - advance: 1m
  - expect: {view: {web: {phase: vacant}}, alerts: [RunFailed]}
