name: wiped-then-faulty-corrected
source:
  - DefaultLeaderElectionServiceTest.testSingleLeaderInformationChangedAndShouldBeCorrected
  - KubernetesLeaderElectionDriverTest.testLeaderConfigMapModifiedExternallyShouldBeCorrected
about: A foreign hand first removes the leader's entry and then puts a wrong one in its place. Both times the
  confirmed entry is put back, and leadership is not questioned.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      view:   {rest: {anomalies: none}}
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - write:   {target: cm, component: rest, entry: null, by: kubectl}
  - expect:
      view:   {rest: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: [drift]}}
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [yield, grant, revoke]
  - write:   {target: cm, component: rest, entry: {session: X9, address: "http://wrong-host:1"}, by: kubectl}
  - expect:
      view:   {rest: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: [drift]}}
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [yield, grant, revoke]
