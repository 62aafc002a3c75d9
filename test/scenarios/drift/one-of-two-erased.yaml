name: one-of-two-erased
source: [DefaultLeaderElectionServiceTest.testAllLeaderInformationChangeEventWithPartialCorrection]
about: One of two entries in a shared object is erased, then the other is falsified. Each time only the
  damaged entry is repaired and its neighbour is left as it is.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {dispatcher: {session: S1}, rest: {session: S1}}}
      without:     [yield]
  - write:   {target: cm, component: dispatcher, entry: null, by: cleanup job}
  - expect:
      view:   {dispatcher: {intent: {session: S1}, anomalies: [drift]}, rest: {anomalies: none}}
      target:
        cm:
          dispatcher: {session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
          rest: {session: S1}
      without:     [yield, grant, revoke]
  - write:   {target: cm, component: rest, entry: {session: X1, address: "http://10.0.0.250:8081"}, by: cleanup job}
  - expect:
      view:   {rest: {phase: confirmed, intent: {session: S1}, anomalies: [drift]}}
      target: {cm: {dispatcher: {session: S1}, rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [yield, grant, revoke]
