name: a-restart-ends-no-alert  # rule NoLeader
about: Nobody leads, and the alert says so. journald starts anew and has to find that out for itself; the alert stays meanwhile.
policy: {election: managed, leaderlessAfter: 30s, health: {staleAfter: 1h}}
steps:
  - join:      {candidate: node-1}
  - health:    {candidate: node-1, status: pass}
  - confirm:   {component: primary, session: S1, address: "node-1:5432"}
  - silent:    node-1
  - advance:   1m
  - expect:    {alerts: [NoLeader]}
  - projector: restart
  - advance:   5m
  - expect:
      alerts:  [NoLeader]
      without: [alert, clear]
  - alive:     node-1
  - join:      {candidate: node-1}
  - confirm:   {component: primary, session: S2, address: "node-1:5432"}
  - expect:    {alerts: []}
