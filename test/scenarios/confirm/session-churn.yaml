name: session-churn
source: [FLINK-40114, hashicorp/nomad#4749]
about: Leadership is lost and won twice before anybody confirms. The late confirmation of the middle session
  does nothing, and the first entry stays up until the last session confirms.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: S1}
  - confirm: {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - revoke:  {component: dispatcher, session: S1, reason: lost}
  - grant:   {component: dispatcher, candidate: jm-1, session: S2}
  - expect:
      view:   {dispatcher: {phase: granted, session: S2, intent: {session: S1}}}
      without:     [yield]
  - revoke:  {component: dispatcher, session: S2, reason: lost}
  - grant:   {component: dispatcher, candidate: jm-1, session: S3}
  - watch:
      component: dispatcher
      target: cm
      entry: {session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
      revision: current
  - confirm:
      component: dispatcher
      session: S2
      candidate: jm-1
      address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_1"
  - expect:
      verdict: stale
      view:    {dispatcher: {phase: granted, session: S3, intent: {session: S1}}}
      target:  {cm: {dispatcher: {session: S1}}}
      without:      [push]
  - confirm:
      component: dispatcher
      session: S3
      candidate: jm-1
      address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_2"
  - expect:
      verdict: applied
      view:    {dispatcher: {phase: confirmed, session: S3, intent: {session: S3}}}
      target:  {cm: {dispatcher: {session: S3, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_2"}}}
