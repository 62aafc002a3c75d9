name: neighbour-self-event
source: [FLINK-40114]
about: Two components share one object. The write for the first one makes the whole object be seen again while
  the second is granted but unconfirmed; the second one's entry must survive that.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: dispatcher, candidate: jm-1, session: S2}
  - grant:   {component: rest, candidate: jm-1, session: S2}
  - expect:
      target: {cm: {dispatcher: {session: S1}, rest: {session: S1}}}
      without:     [yield]
  - confirm: {component: dispatcher, session: S2, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_1"}
  - expect:
      view:   {dispatcher: {phase: confirmed, session: S2}, rest: {phase: granted, session: S2, intent: {session: S1}}}
      target: {cm: {dispatcher: {session: S2}, rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [yield]
  - watch:   {component: rest, target: cm, entry: {session: S1, address: "http://jm-1:8081"}, revision: current}
  - watch:
      component: dispatcher
      target: cm
      entry: {session: S2, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_1"}
      revision: current
  - expect:
      target: {cm: {dispatcher: {session: S2}, rest: {session: S1}}}
      without:     [push]
  - confirm: {component: rest, session: S2, address: "http://jm-1:8081"}
  - expect:
      view:   {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target: {cm: {dispatcher: {session: S2}, rest: {session: S2}}}
