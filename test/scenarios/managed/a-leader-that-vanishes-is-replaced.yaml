name: a-leader-that-vanishes-is-replaced  # rule LeaseExpiry
source: ["patroni/patroni#2070"]
about: The projector elects. Its leader vanishes without a word, and the next one is granted the lead when the lease has
  run out, not before, in one batch with the end of the old term. Told to yield, a leader has stopped before another begins.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join:    {candidate: db-1}
  - join:    {candidate: db-2}
  - health:  {candidate: db-1, status: pass}
  - health:  {candidate: db-2, status: pass}
  - confirm: {component: primary, session: first, address: "db-1:5432"}
  - silent:  db-1
  - advance: 14s
  - expect:
      view:    {primary: {candidate: db-1}}
      without: [revoke]
  - advance: 2s
  - expect:
      view:      {primary: {phase: granted, candidate: db-2, intent: {session: first}}}
      target:    {cm: {primary: {address: "db-1:5432"}}}
      decisions: [{revoke: {session: first, reason: expired}}, {grant: {candidate: db-2}}]
  - confirm: {component: primary, session: second, address: "db-2:5432"}
  - alive:   db-1
  - health:  {candidate: db-1, status: pass}
  - expect:
      view:    {primary: {candidate: db-2, yield: none}}
      alerts:  []
      without: [revoke, grant]
  - health:  {candidate: db-2, status: fail, reason: disk full}
  - health:  {candidate: db-2, status: fail, reason: disk full}
  - health:  {candidate: db-2, status: fail, reason: disk full}
  - expect:
      view:      {primary: {candidate: db-2, yield: {to: db-1}}}
      decisions: [{yield: {session: second, to: db-1}}]
  - release: {component: primary, session: second, reason: yielded}
  - expect:
      view:      {primary: {candidate: db-1, intent: {session: second}}}
      decisions: [{revoke: {session: second, reason: yielded}}, {grant: {candidate: db-1}}]
