name: a-leader-that-is-well-again-comes-back  # rule Handover
about: The leader is told to yield. When it lets go it is well again, and its successor is not. The lead goes to the healthy one.
policy: {election: managed}
steps:
  - join:    {candidate: node-1}
  - join:    {candidate: node-2}
  - health:  {candidate: node-1, status: pass}
  - health:  {candidate: node-2, status: pass}
  - confirm: {component: primary, session: S1, address: "node-1:5432"}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - expect:  {view: {primary: {candidate: node-1, yield: {to: node-2}}}}
  - health:  {candidate: node-1, status: pass}
  - health:  {candidate: node-2, status: fail, reason: disk full}
  - release: {component: primary, session: S1, reason: yielded}
  - expect:
      view:      {primary: {phase: granted, candidate: node-1, yield: none}}
      decisions: [{revoke: {session: S1}}, {grant: {candidate: node-1}}]
      alerts:    []
