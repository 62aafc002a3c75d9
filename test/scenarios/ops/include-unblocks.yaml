name: include-unblocks
source: ["temporalio/temporal#11108"]
about: The only healthy peer is excluded while the leader fails, so the leader stays. The peer being included again is enough for the yield.
policy: {election: external}
steps:
  - join:    {candidate: h-1}
  - join:    {candidate: h-2}
  - join:    {candidate: h-3, priority: 10}
  - health:  {candidate: h-1, status: pass}
  - health:  {candidate: h-2, status: pass}
  - exclude: {candidate: h-2, reason: disk is being replaced}
  - grant:   {component: history, candidate: h-1, session: S1}
  - confirm: {component: history, session: S1, address: "h-1:7234"}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - advance: 30s
  - expect:
      view:    {history: {phase: confirmed, candidate: h-1, session: S1, yield: none}}
      target:  {cm: {history: {session: S1}}}
      alerts:  [YieldBlocked]
      without: [yield]
  - health:  {candidate: h-2, status: pass}
  - expect:
      view:    {history: {candidate: h-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield, alert]
  - include: {candidate: h-2, reason: new disk}
  - expect:
      verdict: applied
      view:    {history: {phase: confirmed, candidate: h-1, session: S1, yield: {to: h-2}}}
      alerts:  [YieldBlocked]
