name: unknown-session-ignored
source: [DefaultLeaderElectionServiceTest.testOldConfirmLeaderInformationWhileHavingNewLeadership]
about: Somebody confirms with a session that was never granted, while another session leads and is published.
  Nothing may change, neither the view nor the entry.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: resourcemanager, candidate: jm-1, session: S1}
  - confirm:
      component: resourcemanager
      session: S1
      address: "pekko.tcp://flink@jm-1:6123/user/rpc/resourcemanager_0"
  - expect:
      target: {cm: {resourcemanager: {session: S1}}}
      without:     [yield]
  - confirm:
      component: resourcemanager
      session: S7
      candidate: jm-3
      address: "pekko.tcp://flink@jm-3:6123/user/rpc/resourcemanager_0"
  - expect:
      verdict: unknown-session
      view:
        resourcemanager: {phase: confirmed, candidate: jm-1, session: S1, intent: {session: S1, candidate: jm-1}}
      target:  {cm: {resourcemanager: {session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/resourcemanager_0"}}}
      without:      [push]
