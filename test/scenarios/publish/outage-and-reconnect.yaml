name: outage-and-reconnect
source: [FLINK-10052, SPARK-29861]
about: One of two backends is away for a while, for writes and for the watch alike, and leadership moves
  meanwhile. The other target follows at once, the absent one after its return, and the outage itself costs
  nobody the lead.
policy: {election: external, authority: journal}
targets: {cm: {}, zk: {}}
steps:
  - grant:   {component: overlord, candidate: druid-a, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://druid-a:8090"}
  - expect:
      target: {cm: {overlord: {session: S1}}, zk: {overlord: {session: S1}}}
      without:     [yield]
  - deaf:    zk
  - fail:    {target: zk, error: unavailable, times: 6}
  - advance: 20s
  - expect:
      view:   {overlord: {phase: confirmed, candidate: druid-a, session: S1}}
      target: {cm: {overlord: {session: S1}}, zk: {overlord: {session: S1}}}
      without:     [push, yield, grant, revoke]
  - revoke:  {component: overlord, session: S1, reason: lost}
  - grant:   {component: overlord, candidate: druid-b, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://druid-b:8090"}
  - expect:
      view:   {overlord: {phase: confirmed, candidate: druid-b, session: S2}}
      target: {cm: {overlord: {session: S2}}, zk: {overlord: {session: S1}}}
      without:     [yield]
  - advance: 45s
  - hear:    zk
  - advance: 5m
  - expect:
      view:   {overlord: {phase: confirmed, candidate: druid-b, session: S2}}
      target: {cm: {overlord: {session: S2}}, zk: {overlord: {session: S2, address: "http://druid-b:8090"}}}
      without:     [yield, grant, revoke]
  - advance: 10m
  - expect:
      target: {cm: {overlord: {session: S2}}, zk: {overlord: {session: S2}}}
      without:     [push]
