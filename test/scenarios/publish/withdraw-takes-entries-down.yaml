name: withdraw-takes-entries-down
source:
  - DefaultLeaderElectionServiceTest.testProperCleanupOnLeaderElectionCloseWhenHoldingTheLeadership
  - ZooKeeperLeaderElectionDriverTest.testPublishEmptyLeaderInformation
about: A leader deregisters its two components one after the other. Each withdrawal removes that component's
  entry in every target and nothing else.
policy: {election: external, authority: journal}
targets: {cm: {}, zk: {}}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - grant:    {component: dispatcher, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - confirm:  {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - expect:
      target:
        cm: {rest: {session: S1}, dispatcher: {session: S1}}
        zk: {rest: {session: S1}, dispatcher: {session: S1}}
      without: [yield]
  - withdraw: {component: rest, session: S1, reason: deregistered}
  - expect:
      verdict: applied
      view:    {rest: {intent: none}, dispatcher: {phase: confirmed, intent: {session: S1}}}
      target:
        cm: {rest: absent, dispatcher: {session: S1}}
        zk: {rest: absent, dispatcher: {session: S1}}
      without: [yield]
  - revoke:   {component: rest, session: S1, reason: shutdown}
  - withdraw: {component: dispatcher, session: S1, reason: deregistered}
  - revoke:   {component: dispatcher, session: S1, reason: shutdown}
  - expect:
      view: {rest: {phase: vacant, intent: none}, dispatcher: {phase: vacant, intent: none}}
      target:
        cm: {rest: absent, dispatcher: absent}
        zk: {rest: absent, dispatcher: absent}
