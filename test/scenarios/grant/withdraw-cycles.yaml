name: withdraw-cycles
source:
  - DefaultLeaderElectionServiceTest.testMultipleDriverCreations
  - DefaultLeaderElectionServiceTest.testOnGrantLeadershipIsIgnoredAfterLeaderElectionClose
about: A component is started and taken down twice in one process. Each round publishes and removes its own
  entry, and what belongs to the first round has no force in the second.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - withdraw: {component: rest, session: S1, reason: deregistered}
  - revoke:   {component: rest, session: S1, reason: shutdown}
  - expect:
      view:   {rest: {phase: vacant, intent: none}}
      target: {cm: {rest: absent}}
      without:     [yield]
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - expect:
      verdict: stale
      view:    {rest: {phase: vacant, session: none, intent: none}}
      without:      [push]
  - grant:    {component: rest, candidate: jm-1, session: S2}
  - expect:
      view:   {rest: {phase: granted, session: S2, intent: none}}
      target: {cm: {rest: absent}}
      without:     [push]
  - confirm:  {component: rest, session: S2, address: "http://jm-1:8082"}
  - expect:
      target: {cm: {rest: {session: S2, address: "http://jm-1:8082"}}}
      without:     [yield]
  - withdraw: {component: rest, session: S1, reason: deregistered}
  - expect:
      verdict: stale
      view:    {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target:  {cm: {rest: {session: S2}}}
      without:      [push]
  - withdraw: {component: rest, session: S2, reason: deregistered}
  - revoke:   {component: rest, session: S2, reason: shutdown}
  - expect:
      view:   {rest: {phase: vacant, intent: none}}
      target: {cm: {rest: absent}}
