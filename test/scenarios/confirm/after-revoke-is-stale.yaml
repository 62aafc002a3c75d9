name: after-revoke-is-stale
source:
  - DefaultLeaderElectionServiceTest.testOldConfirmationWhileHavingLeadershipLost
  - KubernetesStateHandleStoreTest.testReplaceWithNoLeadershipAndDiscardState
about: The session is over before its confirmation reaches the journal. Such a confirmation publishes nothing,
  for a component never published before and for one that shows an older leader.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - revoke:  {component: rest, session: S1, reason: lost}
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - grant:   {component: dispatcher, candidate: jm-2, session: S2}
  - revoke:  {component: dispatcher, session: S2, reason: lost}
  - expect:
      view:   {rest: {phase: vacant, intent: none}, dispatcher: {phase: vacant, intent: {session: S1}}}
      target: {cm: {rest: absent, dispatcher: {session: S1}}}
      without:     [yield]
  - confirm: {component: rest, session: S1, candidate: jm-1, address: "http://jm-1:8081"}
  - expect:
      verdict: stale
      view:    {rest: {phase: vacant, session: none, intent: none}}
      target:  {cm: {rest: absent}}
      without:      [push]
  - confirm:
      component: dispatcher
      session: S2
      candidate: jm-2
      address: "pekko.tcp://flink@jm-2:6123/user/rpc/dispatcher_0"
  - expect:
      verdict: stale
      view:    {dispatcher: {phase: vacant, session: none, intent: {session: S1}}}
      target:  {cm: {dispatcher: {session: S1}}}
      without:      [push]
