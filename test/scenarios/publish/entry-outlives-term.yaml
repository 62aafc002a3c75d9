name: entry-outlives-term
source: [FLINK-40114, apache/pulsar#25999]
about: Leadership is lost and nobody wins it for an hour. The last entry stays in place, and seeing it causes
  no write.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - grant:   {component: loadbalancer, candidate: broker-1, session: S1}
  - confirm: {component: loadbalancer, session: S1, address: "pulsar://broker-1:6650"}
  - revoke:  {component: loadbalancer, session: S1, reason: lost}
  - expect:
      view:   {loadbalancer: {phase: vacant, session: none, intent: {session: S1}}}
      target: {zk: {loadbalancer: {session: S1}}}
      without:     [yield]
  - watch:
      component: loadbalancer
      target: zk
      entry: {session: S1, address: "pulsar://broker-1:6650"}
      revision: current
  - advance: 1h
  - expect:
      view:   {loadbalancer: {phase: vacant, session: none, intent: {session: S1}}}
      target: {zk: {loadbalancer: {session: S1, address: "pulsar://broker-1:6650"}}}
      without:     [push, yield]
