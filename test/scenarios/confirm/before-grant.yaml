name: before-grant
source:
  - DefaultLeaderElectionServiceTest.testHasLeadershipWithLeadershipButNoGrantEventProcessed
  - fabric8io/kubernetes-client#7350
  - akkadotnet/Akka.Management#3402
about: A process announces itself before its grant is in the journal. The announcement has no effect
  until the grant is there, and then needs no second attempt.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - confirm: {component: singleton, session: S1, candidate: node-a, address: "akka.tcp://shop@node-a:4053", attempt: 1}
  - expect:
      verdict: unknown-session
      view:    {singleton: {phase: vacant, session: none, intent: none}}
      target:  {cm: {singleton: absent}}
      without:      [push]
  - grant:   {component: singleton, candidate: node-a, session: S1}
  - expect:
      verdict: applied
      view:
        singleton: {phase: confirmed, session: S1, intent: {session: S1, address: "akka.tcp://shop@node-a:4053"}}
      target:  {cm: {singleton: {session: S1, address: "akka.tcp://shop@node-a:4053"}}}
