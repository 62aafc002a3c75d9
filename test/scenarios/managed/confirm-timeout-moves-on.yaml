name: confirm-timeout-moves-on
source: ["apache/druid#20339"]
about: The first leader never gets as far as saying where it is, since it waits for a worker that is gone. After the time allowed the next healthy candidate is tried and confirms, and the first one's word comes too late.
policy: {election: managed, confirmWithin: 60s}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - ready:   {component: overlord, session: S1, ready: false, reason: waiting for a worker}
  - advance: 50s
  - expect:
      view:    {overlord: {phase: granted, candidate: m-1, session: S1, ready: false, intent: none}}
      alerts:  [NoLeader]
      without: [yield, revoke, hold, push]
  - advance: 20s
  - expect:
      view:    {overlord: {phase: granted, candidate: m-2, intent: none}}
      target:  {cm: {overlord: absent}}
      without: [yield, push]
  - confirm: {component: overlord, session: S2, candidate: m-2, address: "http://m-2:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2}}
      target:  {cm: {overlord: {session: S2, address: "http://m-2:8290"}}}
      alerts:  []
      without: [yield, grant, revoke, hold]
  - confirm: {component: overlord, session: S1, candidate: m-1, address: "http://m-1:8290"}
  - expect:
      verdict: stale
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2}}
      target:  {cm: {overlord: {session: S2, address: "http://m-2:8290"}}}
      without: [yield, grant, revoke, push]
  - advance: 30m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, yield: none}}
      alerts:  []
      without: [yield, grant, revoke, hold, alert]
