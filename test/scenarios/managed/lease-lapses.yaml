name: lease-lapses
source: ["apache/druid#20838", "patroni/patroni#2070"]
about: The leader disappears without a word, and once its lease has lapsed the best healthy peer gets the next term in one batch. When the old leader is back it waits.
policy: {election: managed, lease: {duration: 15s}, health: {staleAfter: 90s}}
steps:
  - join:    {candidate: n-1}
  - join:    {candidate: n-2, priority: 20}
  - join:    {candidate: n-3, priority: 10}
  - health:  {candidate: n-1, status: pass}
  - health:  {candidate: n-3, status: pass}
  - health:  {candidate: n-2, status: pass}
  - health:  {candidate: n-2, status: fail, reason: replication is behind}
  - health:  {candidate: n-2, status: fail, reason: replication is behind}
  - health:  {candidate: n-2, status: fail, reason: replication is behind}
  - confirm: {component: primary, session: S1, candidate: n-1, address: "n-1:5432"}
  - expect:
      view:    {primary: {phase: confirmed, candidate: n-1}}
      without: [yield, hold]
  - silent:  n-1
  - advance: 5s
  - expect:
      view:    {primary: {phase: confirmed, candidate: n-1}}
      without: [yield, grant, revoke]
  - advance: 20s
  - expect:
      view:      {primary: {phase: granted, candidate: n-3, intent: {candidate: n-1}}}
      target:    {cm: {primary: {address: "n-1:5432"}}}
      decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: n-3}}]
  - confirm: {component: primary, session: S2, candidate: n-3, address: "n-3:5432"}
  - alive:   n-1
  - health:  {candidate: n-1, status: pass}
  - confirm: {component: primary, session: S1, candidate: n-1, address: "n-1:5432"}
  - advance: 5m
  - expect:
      view:    {primary: {phase: confirmed, candidate: n-3, session: S2, yield: none}}
      target:  {cm: {primary: {address: "n-3:5432"}}}
      alerts:  [StandbyUnfit]
      without: [yield, grant, revoke, hold]
