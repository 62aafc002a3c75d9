name: as-soon-as-a-healthy-peer-reports
source: ["apache/druid#20838"]
about: A leader that failed alone is joined by a peer of which nothing is known yet, so it stays. The peer's first passing run makes it yield.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - health:  {candidate: m-1, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      alerts:  [YieldBlocked]
      without: [yield]
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield, alert]
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:   {overlord: {candidate: m-1, session: S1, yield: {to: m-2}}}
      alerts: [YieldBlocked]
