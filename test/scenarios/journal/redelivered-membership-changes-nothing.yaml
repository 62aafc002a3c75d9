name: redelivered-membership-changes-nothing
about: Words about who takes part come a second time, long after they ceased to hold. A peer that left is not back,
  one that is back has not left, and the leader's readiness is what it said last.
policy: {election: external}
steps:
  - join:      {candidate: m-1}
  - join:      {candidate: m-2}
  - leave:     {candidate: m-2}
  - redeliver: 2
  - expect:
      verdict: duplicate
      without: [yield]
  - health:    {candidate: m-1, status: pass}
  - health:    {candidate: m-2, status: pass}
  - grant:     {component: overlord, candidate: m-1, session: S1}
  - confirm:   {component: overlord, session: S1, address: "http://m-1:8290"}
  - ready:     {component: overlord, session: S1, ready: true}
  - ready:     {component: overlord, session: S1, ready: false, reason: reloads its tasks}
  - redeliver: 2
  - expect:
      verdict: duplicate
      view:    {overlord: {phase: confirmed, candidate: m-1, ready: false}}
      without: [yield]
  - health:    {candidate: m-1, status: fail, reason: disk full}
  - health:    {candidate: m-1, status: fail, reason: disk full}
  - health:    {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield]
  - pause:     {}
  - join:      {candidate: m-2}
  - redeliver: 12
  - expect:
      verdict: duplicate
      without: [yield]
  - resume:    {}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: {to: m-2}}}
      alerts:  [YieldBlocked]
