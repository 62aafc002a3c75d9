name: peer-leaves-first
source: ["apache/druid#20838"]
about: The peer leaves just before the leader's third failing run. The order in the journal decides, so the leader stays, with an alert.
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
  - leave:   {candidate: m-2, reason: rolling restart}
  - expect:
      alerts:  []
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      target:    {cm: {overlord: {session: S1}}}
      alerts:    [YieldBlocked]
      decisions: [{hold: {session: S1}}, {alert: {name: YieldBlocked}}]
