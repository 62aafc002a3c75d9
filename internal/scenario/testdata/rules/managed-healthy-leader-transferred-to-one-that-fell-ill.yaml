name: managed-healthy-leader-transferred-to-one-that-fell-ill  # rule Handover
about: An operator's transfer is under way when its target fails for good. The old leader is the only healthy one and gets a new term when it releases.
policy: {election: managed}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - confirm: {component: overlord, session: S1, address: "http://m-1:80"}
  - transfer: {component: overlord, to: m-2}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect: {view: {overlord: {candidate: m-1, yield: {to: m-2}}}}
  - release: {component: overlord, session: S1, reason: yielded}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-1, yield: none}}
      decisions: [{revoke: {session: S1}}, {grant: {candidate: m-1}}]
      alerts:    []
