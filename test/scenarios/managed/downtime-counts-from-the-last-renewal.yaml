name: downtime-counts-from-the-last-renewal
about: The alert is due leaderlessAfter after the last renewal, and a grant does not end it until it is confirmed.
policy: {election: managed}
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - silent: a
  - advance: 29s
  - expect: {alerts: []}
  - advance: 1s
  - expect: {alerts: [NoLeader]}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - advance: 5s
  - expect: {alerts: [NoLeader]}
  - confirm: {component: web, session: S2, address: "http://web"}
  - advance: 1s
  - expect: {alerts: []}
