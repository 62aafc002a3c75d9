name: unknown-component-left-alone
source: [DefaultLeaderElectionServiceTest.testAllLeaderInformationChangeEventWithUnknownComponentId]
about: An entry of a component that nobody has ever led appears in the shared object. It is none of our
  business; it stays there over later pushes, and seeing it causes no write.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - expect:
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}}}
      without:     [yield]
  - write:
      target: cm
      component: sql-gateway
      entry: {session: G1, address: "http://gateway:8083"}
      by: another team
  - expect:
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}, sql-gateway: {session: G1}}}
      without:     [push]
  - confirm: {component: rest, session: S1, address: "http://jm-1:9081"}
  - expect:
      target:
        cm:
          rest: {address: "http://jm-1:9081"}
          dispatcher: {session: S1}
          sql-gateway: {session: G1, address: "http://gateway:8083"}
      without:     [yield]
  - write:   {target: cm, component: sql-gateway, entry: null, by: another team}
  - expect:
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}, sql-gateway: absent}}
      without:     [push]
