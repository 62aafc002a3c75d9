name: unseen-then-heard
source: [FLINK-20417, FLINK-19557, apache/helix#3005]
about: The watch is cut off, and during the silence somebody falsifies one entry. When the watch is back it
  lists everything anew, and what differs from the intent is repaired.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - expect:
      target: {cm: {rest: {session: S1}, dispatcher: {session: S1}}}
      without:     [yield]
  - deaf:    cm
  - write:   {target: cm, component: rest, entry: {session: X3, address: "http://10.99.0.1:8081"}, by: a script}
  - expect:
      view:   {rest: {phase: confirmed, session: S1, intent: {session: S1}}}
      target: {cm: {rest: {session: X3}, dispatcher: {session: S1}}}
      without:     [push]
  - hear:    cm
  - expect:
      view:
        rest: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: [drift]}
        dispatcher: {anomalies: none}
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}, dispatcher: {session: S1}}}
      without:     [yield, grant, revoke]
