name: one-write-for-one-confirm
source: [FLINK-27848, FLINK-20047, apache/pulsar#17401]
about: The holder repeats its confirmation, and our own write is seen again by the watch. One confirmation
  makes one write and then silence, for a day if need be, and the entry does not expire.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      verdict: applied
      target:  {zk: {rest: {session: S1}}}
      without:      [yield]
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      verdict: duplicate
      view:    {rest: {phase: confirmed, session: S1, intent: {session: S1}}}
      without:      [push]
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - watch:   {component: rest, target: zk, entry: {session: S1, address: "http://jm-1:8081"}, revision: current}
  - advance: 24h
  - expect:
      view:   {rest: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: none}}
      target: {zk: {rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [push, yield, grant, revoke]
