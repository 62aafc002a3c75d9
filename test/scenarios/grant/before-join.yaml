name: before-join
source:
  - DefaultLeaderElectionServiceTest.testGrantCallWhileInstantiatingDriver
  - DefaultLeaderElectionServiceTest.testDelayedGrantCallAfterContenderRegistration
about: The election answers before the process has introduced itself, and one of its components joins later
  still. Each component is granted exactly once, and nothing is lost.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - join:    {candidate: jm-1, components: [rest], address: "http://jm-1:8081"}
  - expect:
      view:   {rest: {phase: granted, candidate: jm-1, session: S1, intent: none}}
      without:     [yield, revoke]
  - join:    {candidate: jm-1, components: [rest, dispatcher], address: "http://jm-1:8081"}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - redeliver: 1
  - expect:
      verdict: duplicate
      view:    {rest: {phase: granted, session: S1}, dispatcher: {phase: granted, session: S1, intent: none}}
      without:      [push, yield]
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      view:   {rest: {phase: confirmed, session: S1}, dispatcher: {phase: confirmed, session: S1}}
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}}}
