name: target-leaves-after-the-decision
source: ["apache/druid#20838"]
about: The leader is told to yield, the peer leaves, and the old leader is elected again as the only one there is. The alert says so, and no second yield comes.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
  - leave:   {candidate: m-2, reason: rolling restart}
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - expect:
      view:    {overlord: {phase: vacant, intent: {session: S1}}}
      target:  {cm: {overlord: {session: S1}}}
      without: [yield]
  - grant:   {component: overlord, candidate: m-1, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2}}}
      alerts:  [YieldBlocked]
      without: [yield]
