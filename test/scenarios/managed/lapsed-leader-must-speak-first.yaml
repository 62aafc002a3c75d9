name: lapsed-leader-must-speak-first
source: ["patroni/patroni#2070"]
about: The first leader's lease lapsed and it beats again without a word, then the second one disappears. The
  first may still be working, so it is not chosen until it reports, and meanwhile an alert says that nobody leads.
policy: {election: managed, lease: {duration: 15s}, leaderlessAfter: 30s, health: {staleAfter: 10m}}
steps:
  - join:    {candidate: n-1}
  - join:    {candidate: n-2}
  - health:  {candidate: n-1, status: pass}
  - health:  {candidate: n-2, status: pass}
  - confirm: {component: primary, session: S1, address: "n-1:5432"}
  - expect:
      view:    {primary: {phase: confirmed, candidate: n-1}}
      without: [yield]
  - silent:  n-1
  - advance: 20s
  - expect:
      view:      {primary: {phase: granted, candidate: n-2}}
      decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: n-2}}]
  - confirm: {component: primary, session: S2, address: "n-2:5432"}
  - alive:   n-1
  - advance: 1m
  - silent:  n-2
  - advance: 25s
  - expect:
      view:    {primary: {phase: confirmed, candidate: n-2, session: S2}}
      target:  {cm: {primary: {address: "n-2:5432"}}}
      alerts:  []
      without: [yield, revoke, grant, alert]
  - advance: 10s
  - expect:
      view:      {primary: {phase: confirmed, candidate: n-2}}
      decisions: [{alert: {name: NoLeader}}]
      alerts:    [NoLeader]
  - health:  {candidate: n-1, status: pass}
  - expect:
      view:      {primary: {phase: granted, candidate: n-1, intent: {candidate: n-2}}}
      target:    {cm: {primary: {address: "n-2:5432"}}}
      decisions: [{revoke: {session: S2, reason: expired}}, {grant: {candidate: n-1}}]
      alerts:    [NoLeader]
