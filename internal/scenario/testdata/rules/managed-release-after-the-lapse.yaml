name: managed-release-after-the-lapse  # rule NoLeader
about: Nobody has led since the lease lapsed at 15 s. A release at 20 s must not begin the time of NoLeader anew (45 s, not 50 s).
policy: {election: managed, leaderlessAfter: 30s}
steps:
  - join: {candidate: b, components: [x]}
  - silent: b
  - advance: 20s
  - release: {component: x, session: S1, reason: lost}
  - advance: 25s
  - expect: {alerts: [NoLeader]}
