name: and-revoke-keep-entries
source:
  - DefaultLeaderElectionServiceTest.testOnGrantAndRevokeLeadership
  - ZooKeeperLeaderElectionTest.testNotLeaderShouldNotCleanUpTheLeaderInformation
  - KubernetesLeaderElectionDriverTest.testNotLeader
about: Two components are granted, confirmed and revoked. The terms open and close, and the entries in both
  targets outlive them.
policy: {election: external, authority: journal}
targets: {cm: {}, zk: {}}
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - expect:
      view:
        dispatcher: {phase: granted, candidate: jm-1, session: S1, intent: none}
        rest: {phase: granted, candidate: jm-1, session: S1, intent: none}
      target: {cm: {dispatcher: absent, rest: absent}, zk: {dispatcher: absent, rest: absent}}
      without:     [push]
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      view:   {dispatcher: {phase: confirmed}, rest: {phase: confirmed}}
      target:
        cm: {dispatcher: {session: S1}, rest: {session: S1, address: "http://jm-1:8081"}}
        zk: {dispatcher: {session: S1}, rest: {session: S1, address: "http://jm-1:8081"}}
      without:     [yield]
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - expect:
      verdict: applied
      view:
        dispatcher: {phase: vacant, session: none, intent: {session: S1}}
        rest: {phase: confirmed, session: S1}
      without:      [push]
  - revoke:  {component: rest, session: S1, reason: lost}
  - expect:
      verdict: applied
      view:    {dispatcher: {phase: vacant, session: none}, rest: {phase: vacant, session: none, intent: {session: S1}}}
      target:
        cm: {dispatcher: {session: S1}, rest: {session: S1}}
        zk: {dispatcher: {session: S1}, rest: {session: S1}}
      without:      [push]
