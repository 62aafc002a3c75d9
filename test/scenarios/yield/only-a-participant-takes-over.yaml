name: only-a-participant-takes-over  # rule Fit
source: ["apache/druid#20838"]
about: Two Overlords have agents. The process of the healthy one is stopped, and its agent goes on. The other one has a full
  disk, and stays the leader, since the latch has no other participant. It yields once the healthy one is back in the latch.
targets: {latch: {observe: true, components: [overlord]}}
steps:
  - join:    {candidate: "http://a:8090", components: [overlord]}
  - join:    {candidate: "http://b:8090", components: [overlord]}
  - health:  {candidate: "http://a:8090", status: pass}
  - health:  {candidate: "http://b:8090", status: fail, reason: disk full}
  - health:  {candidate: "http://b:8090", status: fail, reason: disk full}
  - health:  {candidate: "http://b:8090", status: fail, reason: disk full}
  - watch:
      component: overlord
      target: latch
      entry: {session: L2, candidate: "http://b:8090", address: "http://b:8090"}
      participants: ["http://b:8090"]
      revision: new
  - grant:   {component: overlord, candidate: "http://b:8090", session: S1}
  - confirm: {component: overlord, session: S1, address: "http://b:8090"}
  - advance: 5m
  - expect:
      view:    {overlord: {candidate: "http://b:8090", session: S1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield]
  - transfer: {component: overlord, to: "http://a:8090"}
  - expect:   {verdict: invalid, without: [yield]}
  - watch:
      component: overlord
      target: latch
      entry: {session: L2, candidate: "http://b:8090", address: "http://b:8090"}
      participants: ["http://b:8090", "http://a:8090"]
      revision: new
  - expect:
      decisions: [{yield: {session: S1, to: "http://a:8090"}}]
