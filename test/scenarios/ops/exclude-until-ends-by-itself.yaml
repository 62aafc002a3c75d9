name: exclude-until-ends-by-itself
source: ["temporalio/temporal#11108"]
about: The only healthy peer is excluded for ten minutes, and the leader fails meanwhile. When the time is over
  the peer may be chosen again without anybody's doing, and the yield follows.
policy: {election: external}
steps:
  - join:    {candidate: h-1}
  - join:    {candidate: h-2}
  - health:  {candidate: h-1, status: pass}
  - health:  {candidate: h-2, status: pass}
  - grant:   {component: history, candidate: h-1, session: S1}
  - confirm: {component: history, session: S1, address: "h-1:7234"}
  - exclude: {candidate: h-2, until: 10m, reason: disk is being replaced}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - advance: 9m
  - expect:
      view:    {history: {phase: confirmed, candidate: h-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield, revoke]
  - advance: 2m
  - expect:
      view:    {history: {phase: confirmed, candidate: h-1, session: S1, yield: {to: h-2}}}
      target:  {cm: {history: {session: S1}}}
      alerts:  [YieldBlocked]
      without: [hold, revoke, alert]
