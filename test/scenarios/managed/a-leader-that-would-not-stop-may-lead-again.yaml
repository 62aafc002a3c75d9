name: a-leader-that-would-not-stop-may-lead-again  # rule ReleaseTimeout
about: A failing leader does not stop when it is told to, so its lease is taken away and the other node leads. That one
  fails in its turn. The first is well by then and has said so, and gets the lead back.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join:    {candidate: node-1}
  - join:    {candidate: node-2}
  - health:  {candidate: node-1, status: pass}
  - health:  {candidate: node-2, status: pass}
  - confirm: {component: primary, session: S1, address: "node-1:5432"}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - expect:
      view: {primary: {candidate: node-1, yield: {to: node-2}}}
  - advance: 31s
  - expect:
      view:      {primary: {phase: granted, candidate: node-2}}
      target:    {cm: {primary: {address: "node-1:5432"}}}
      decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: node-2}}]
  - confirm: {component: primary, session: S2, address: "node-2:5432"}
  - advance: 1m
  - health:  {candidate: node-2, status: fail, reason: disk full}
  - health:  {candidate: node-2, status: fail, reason: disk full}
  - health:  {candidate: node-2, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {primary: {phase: confirmed, candidate: node-2, yield: none}}
      alerts:  [StandbyUnfit, YieldBlocked]
      without: [yield]
  - health:  {candidate: node-1, status: pass}
  - health:  {candidate: node-2, status: fail, reason: disk full} # rule SharedFault
  - expect:
      view:   {primary: {candidate: node-2, yield: {to: node-1}}}
      alerts: [YieldBlocked]
  - release: {component: primary, session: S2, reason: yielded}
  - confirm: {component: primary, session: S3, address: "node-1:5432"}
  - expect:
      view:   {primary: {phase: confirmed, candidate: node-1}}
      target: {cm: {primary: {address: "node-1:5432"}}}
