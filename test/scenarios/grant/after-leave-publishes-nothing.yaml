name: after-leave-publishes-nothing
source:
  - DefaultLeaderElectionServiceTest.testDelayedGrantCallAfterContenderBeingDeregisteredAgain
  - DefaultLeaderElectionServiceTest.testOnGrantLeadershipIsIgnoredAfterLeaderElectionClose
about: A process has left when its grant finally arrives. Nobody confirms that session, so nothing is
  published, and a confirmation sent after its end is stale.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - join:    {candidate: jm-1}
  - leave:   {candidate: jm-1, reason: shutdown}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - expect:
      view:   {rest: {intent: none}}
      target: {cm: {rest: absent}}
      without:     [push]
  - revoke:  {component: rest, session: S1, reason: shutdown}
  - expect:
      verdict: applied
      view:    {rest: {phase: vacant, session: none, intent: none}}
      without:      [push]
  - confirm: {component: rest, session: S1, candidate: jm-1, address: "http://jm-1:8081"}
  - expect:
      verdict: stale
      view:    {rest: {phase: vacant, session: none, intent: none}}
      target:  {cm: {rest: absent}}
      without:      [push]
