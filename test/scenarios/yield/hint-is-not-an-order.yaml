name: hint-is-not-an-order
source: ["apache/druid#20838"]
about: The election does not follow the wish and picks another healthy node than the one asked for. That is as good, and the projector does not insist.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3, priority: 10}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      decisions: [{yield: {session: S1, to: m-3}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - health:  {candidate: m-3, status: pass}
  - advance: 10m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2, address: "http://m-2:8290"}}}
      alerts:  [StandbyUnfit]
      without: [yield, hold]
