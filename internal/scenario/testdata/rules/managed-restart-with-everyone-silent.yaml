name: managed-restart-with-everyone-silent  # rule NoLeader
about: Everybody is silent and the alert says that nobody leads. The projector is replaced; the alert neither ends nor comes again.
policy: {election: managed, leaderlessAfter: 30s, health: {staleAfter: 30m}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - confirm: {component: overlord, session: S1, address: "http://m-1:80"}
  - silent: m-1
  - silent: m-2
  - advance: 2m
  - expect: {alerts: [NoLeader]}
  - projector: crash
  - projector: restart
  - expect: {alerts: [NoLeader], without: [alert, clear, revoke, grant]}
  - advance: 5m
  - expect: {alerts: [NoLeader], without: [alert, clear, revoke, grant]}
