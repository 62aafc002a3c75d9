name: second-revoke-is-stale
source:
  - DefaultLeaderElectionServiceTest.testDelayedRevokeCallAfterContenderBeingDeregisteredAgain
  - DefaultLeaderElectionServiceTest.testOnRevokeLeadershipIsTriggeredAfterLeaderElectionClose
  - FLINK-31814
about: A component is deregistered and revoked, and then the election's own revoke comes in late. A term ends
  once; the second end changes nothing, also not for the term that came after.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - withdraw: {component: rest, session: S1, reason: deregistered}
  - revoke:   {component: rest, session: S1, reason: shutdown}
  - expect:
      verdict: applied
      view:    {rest: {phase: vacant, session: none, intent: none}}
      target:  {cm: {rest: absent}}
      without:      [yield]
  - revoke:   {component: rest, session: S1, reason: lost}
  - expect:
      verdict: stale
      view:    {rest: {phase: vacant, session: none, intent: none}}
      target:  {cm: {rest: absent}}
      without:      [push]
  - grant:    {component: rest, candidate: jm-2, session: S2}
  - revoke:   {component: rest, session: S1, reason: lost}
  - expect:
      verdict: stale
      view:    {rest: {phase: granted, candidate: jm-2, session: S2}}
      without:      [push]
