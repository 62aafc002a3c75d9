name: inherits-predecessor-entries
source: [FLINK-40114, ZooKeeperLeaderRetrievalTest]
about: A new process takes over an object that holds its predecessor's entries for three components. They are
  kept and replaced one by one, each when its own component confirms.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - write:
      target: cm
      component: dispatcher
      entry: {session: P1, address: "pekko.tcp://flink@jm-0:6123/user/rpc/dispatcher_0"}
      by: jm-0
  - write:
      target: cm
      component: resourcemanager
      entry: {session: P1, address: "pekko.tcp://flink@jm-0:6123/user/rpc/resourcemanager_0"}
      by: jm-0
  - write:   {target: cm, component: rest, entry: {session: P1, address: "http://jm-0:8081"}, by: jm-0}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - grant:   {component: resourcemanager, candidate: jm-1, session: S1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - watch:   {component: rest, target: cm, entry: {session: P1, address: "http://jm-0:8081"}, revision: current}
  - expect:
      view:
        dispatcher: {phase: granted, intent: none}
        resourcemanager: {phase: granted, intent: none}
        rest: {phase: granted, intent: none}
      target: {cm: {dispatcher: {session: P1}, resourcemanager: {session: P1}, rest: {session: P1}}}
      without:     [push]
  - confirm:
      component: resourcemanager
      session: S1
      address: "pekko.tcp://flink@jm-1:6123/user/rpc/resourcemanager_0"
  - expect:
      target: {cm: {dispatcher: {session: P1}, resourcemanager: {session: S1}, rest: {session: P1}}}
      without:     [yield]
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {dispatcher: {session: P1}, resourcemanager: {session: S1}, rest: {session: S1}}}
      without:     [yield]
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - expect:
      target: {cm: {dispatcher: {session: S1}, resourcemanager: {session: S1}, rest: {session: S1}}}
