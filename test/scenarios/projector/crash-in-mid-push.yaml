name: crash-in-mid-push
source: [FLINK-26286, FLINK-22494]
about: The projector dies while its write is under way, so nobody knows whether it landed. The next instance
  reads the target and makes it show the intent, and the neighbour's entry is untouched.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-1, session: S2}
  - expect:
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}}}
      without:     [yield]
  - hold:    cm
  - confirm: {component: rest, session: S2, address: "http://jm-1:8081"}
  - projector: crash
  - let:     cm
  - projector: restart
  - advance: 2m
  - expect:
      view:
        rest: {phase: confirmed, session: S2, intent: {session: S2}}
        dispatcher: {phase: confirmed, session: S1}
      target: {cm: {rest: {session: S2, address: "http://jm-1:8081"}, dispatcher: {session: S1}}}
      without:     [yield, grant, revoke]
  - advance: 10m
  - expect:
      target: {cm: {rest: {session: S2}, dispatcher: {session: S1}}}
      without:     [push]
