name: gap-changes-nothing
source: [apache/druid#3837, ZooKeeperLeaderRetrievalConnectionHandlingTest]
about: Watches break off and come back while everything is as it should be, once within a term and once
  between terms. A gap means not knowing; it is no reason to write or to take anything down.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - grant:   {component: overlord, candidate: druid-a, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://druid-a:8090"}
  - expect:
      target: {zk: {overlord: {session: S1}}}
      without:     [yield]
  - deaf:    zk
  - hear:    zk
  - expect:
      view:   {overlord: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: none}}
      target: {zk: {overlord: {session: S1}}}
      without:     [push, yield, revoke]
  - revoke:  {component: overlord, session: S1, reason: lost}
  - deaf:    zk
  - advance: 40s
  - hear:    zk
  - expect:
      view:   {overlord: {phase: vacant, intent: {session: S1}, anomalies: none}}
      target: {zk: {overlord: {session: S1, address: "http://druid-a:8090"}}}
      without:     [push, yield]
