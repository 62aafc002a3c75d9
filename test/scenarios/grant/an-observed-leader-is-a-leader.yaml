name: an-observed-leader-is-a-leader  # rule NoLeader
source: ["apache/druid#20838"]
about: Druid elects by itself, and nobody publishes its terms. While its latch shows a leader there is no alert. When it
  shows none, nobody leads from then on.
targets: {latch: {observe: true, components: [overlord]}}
steps:
  - join:    {candidate: "http://a:8090", components: [overlord]}
  - watch:
      component: overlord
      target: latch
      entry: {session: L1, candidate: "http://a:8090", address: "http://a:8090"}
      participants: ["http://a:8090"]
      revision: new
  - advance: 10m
  - expect:  {alerts: []}
  - watch:   {component: overlord, target: latch, entry: null, revision: new}
  - advance: 20s
  - expect:  {alerts: []}
  - advance: 20s
  - expect:  {alerts: [NoLeader]}
  - watch:
      component: overlord
      target: latch
      entry: {session: L2, candidate: "http://a:8090", address: "http://a:8090"}
      participants: ["http://a:8090"]
      revision: new
  - expect:  {alerts: []}
