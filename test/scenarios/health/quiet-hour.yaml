name: quiet-hour
source: ["apache/druid#20838"]
about: Nothing happens for hours except that a peer with a higher priority joins. Healthy agents do not go stale by the mere passing of time, and a healthy leader is not replaced.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - advance: 1h
  - join:    {candidate: m-3, priority: 100}
  - health:  {candidate: m-3, status: pass}
  - advance: 2h
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none, anomalies: none}}
      target:  {cm: {overlord: {session: S1}}}
      alerts:  []
      without: [yield, hold, alert]
