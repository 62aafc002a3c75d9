name: pending-foreign-session-kept
source: [DefaultLeaderElectionServiceTest.testGrantDoesNotBlockNotifyLeaderInformationChange, FLINK-40114]
about: A target already shows an entry of some other session, and our grant is still on its way. Seeing that
  entry before, during or after the grant must not empty it; only the confirmation replaces it.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - write:
      target: cm
      component: rest
      entry: {session: OLD, address: "http://jm-previous:8081"}
      by: the release before
  - expect:
      view:   {rest: {phase: vacant, intent: none}}
      target: {cm: {rest: {session: OLD, address: "http://jm-previous:8081"}}}
      without:     [push]
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - watch:   {component: rest, target: cm, entry: {session: OLD, address: "http://jm-previous:8081"}, revision: current}
  - expect:
      view:   {rest: {phase: granted, session: S1, intent: none}}
      target: {cm: {rest: {session: OLD, address: "http://jm-previous:8081"}}}
      without:     [push]
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      verdict: applied
      view:    {rest: {phase: confirmed, session: S1, intent: {session: S1}}}
      target:  {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
