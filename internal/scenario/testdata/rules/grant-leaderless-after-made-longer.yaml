name: grant-leaderless-after-made-longer  # rule NoLeader
about: The group gets more patient about a missing leader while the alert is on. That is no recovery.
policy: {election: external, leaderlessAfter: 30s}
steps:
  - join:    {candidate: jm-1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - revoke:  {component: rest, session: S1, reason: lost}
  - advance: 40s
  - expect:
      alerts: [NoLeader]
  - policy:  {policy: {election: external, leaderlessAfter: 5m}, actor: lin, reason: patience}
  - expect:
      decisions: []
      alerts: [NoLeader]
