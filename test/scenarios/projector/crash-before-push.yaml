name: crash-before-push
source: [ZooKeeperLeaderElectionTest.testEphemeralZooKeeperNodes]
about: The projector dies, confirmations go on arriving, and existing entries stay where they are. When it is
  back it publishes what was confirmed in its absence, each entry in its newest form only.
policy: {election: external, authority: journal}
targets: {cm: {}, zk: {}}
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - expect:
      target: {cm: {dispatcher: {session: S1}}, zk: {dispatcher: {session: S1}}}
      without:     [yield]
  - projector: crash
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - grant:   {component: dispatcher, candidate: jm-2, session: S2}
  - confirm: {component: dispatcher, session: S2, address: "pekko.tcp://flink@jm-2:6123/user/rpc/dispatcher_0"}
  - expect:
      target:
        cm: {rest: absent, dispatcher: {session: S1}}
        zk: {rest: absent, dispatcher: {session: S1}}
      without: [push]
  - projector: restart
  - expect:
      view: {rest: {phase: confirmed, session: S1}, dispatcher: {phase: confirmed, session: S2, intent: {session: S2}}}
      target:
        cm: {rest: {session: S1}, dispatcher: {session: S2}}
        zk: {rest: {session: S1}, dispatcher: {session: S2}}
      without: [yield]
  - projector: restart
  - expect:
      target:
        cm: {rest: {session: S1}, dispatcher: {session: S2}}
        zk: {rest: {session: S1}, dispatcher: {session: S2}}
      without: [push, yield]
