name: hung-target-loses-no-confirm
source: [FLINK-40114, DefaultLeaderElectionServiceTest.testOnGrantLeadershipAsyncDoesNotBlock]
about: The backend hangs for half a minute in the middle of the first write, and a second component confirms
  meanwhile. Nothing is erased during the wait, and afterwards both entries are there.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - revoke:  {component: rest, session: S1, reason: lost}
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - grant:   {component: dispatcher, candidate: jm-2, session: S2}
  - expect:
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}}}
      without:     [yield]
  - hold:    cm
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - confirm: {component: dispatcher, session: S2, address: "pekko.tcp://flink@jm-2:6123/user/rpc/dispatcher_0"}
  - watch:
      component: dispatcher
      target: cm
      entry: {session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
      revision: current
  - advance: 30s
  - expect:
      view:
        rest: {phase: confirmed, session: S2, intent: {session: S2}}
        dispatcher: {phase: confirmed, session: S2, intent: {session: S2}}
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}}}
      without:     [yield, grant, revoke]
  - let:     cm
  - advance: 2m
  - expect:
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}, dispatcher: {session: S2}}}
