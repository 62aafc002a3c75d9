name: pending-old-entries-kept
source: [FLINK-40114, DefaultLeaderElectionServiceTest.testGrantDoesNotBlockNotifyAllKnownLeaderInformation]
about: Leadership was won again, and writing the lock itself made the object change, but the grant has not
  reached the journal. The observation with all the old entries must not take any of them down.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - grant:   {component: resourcemanager, candidate: jm-1, session: S1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - confirm:
      component: resourcemanager
      session: S1
      address: "pekko.tcp://flink@jm-1:6123/user/rpc/resourcemanager_0"
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - revoke:  {component: resourcemanager, session: S1, reason: lost}
  - revoke:  {component: rest, session: S1, reason: lost}
  - expect:
      view:   {dispatcher: {phase: vacant}, resourcemanager: {phase: vacant}, rest: {phase: vacant}}
      target: {cm: {dispatcher: {session: S1}, resourcemanager: {session: S1}, rest: {session: S1}}}
      without:     [yield]
  - watch:
      component: dispatcher
      target: cm
      entry: {session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
      revision: new
  - watch:
      component: resourcemanager
      target: cm
      entry: {session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/resourcemanager_0"}
      revision: new
  - watch:   {component: rest, target: cm, entry: {session: S1, address: "http://jm-1:8081"}, revision: new}
  - expect:
      target: {cm: {dispatcher: {session: S1}, resourcemanager: {session: S1}, rest: {session: S1}}}
      without:     [push]
  - grant:   {component: dispatcher, candidate: jm-1, session: S2}
  - grant:   {component: resourcemanager, candidate: jm-1, session: S2}
  - grant:   {component: rest, candidate: jm-1, session: S2}
  - expect:
      view:
        dispatcher: {phase: granted, session: S2, intent: {session: S1}}
        rest: {phase: granted, session: S2, intent: {session: S1}}
      target: {cm: {dispatcher: {session: S1}, resourcemanager: {session: S1}, rest: {session: S1}}}
      without:     [push]
  - confirm: {component: dispatcher, session: S2, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_1"}
  - confirm:
      component: resourcemanager
      session: S2
      address: "pekko.tcp://flink@jm-1:6123/user/rpc/resourcemanager_1"
  - confirm: {component: rest, session: S2, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {dispatcher: {session: S2}, resourcemanager: {session: S2}, rest: {session: S2}}}
