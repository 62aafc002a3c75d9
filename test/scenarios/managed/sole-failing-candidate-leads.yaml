name: sole-failing-candidate-leads
source: ["apache/druid#20838"]
about: Elections begin when the only candidate there is fails its checks. It leads nevertheless, with a page that ends when it passes.
policy: {election: managed}
steps:
  - pause:   {}
  - join:    {candidate: m-1}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {phase: vacant}}
      without: [grant, yield, hold]
  - resume:  {}
  - confirm: {component: overlord, session: S1, candidate: m-1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      target:  {cm: {overlord: {address: "http://m-1:8290"}}}
      alerts:  [SoleUnhealthy]
      without: [yield, revoke]
  - health:  {candidate: m-1, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1}}
      alerts:  []
      without: [yield, grant, revoke, hold]
