name: a-restart-is-no-all-clear
about: A leader loses its lease, releases late and restarts while the group is paused. Nobody leads, so the alert stays although the old heartbeat is gone.
policy: {election: managed}
# rule NoLeader
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - silent: a
  - confirm: {component: web, session: S1, address: "http://web"}
  - advance: 15s
  - pause: {}
  - release: {component: web, session: S1, reason: test}
  - advance: 15s
  - expect: {alerts: [NoLeader]}
  - alive: a
  - join: {candidate: a, incarnation: 2, components: [web]}
  - expect: {alerts: [NoLeader]}
