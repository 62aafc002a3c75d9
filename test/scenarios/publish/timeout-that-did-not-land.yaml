name: timeout-that-did-not-land
source: [strimzi/strimzi-kafka-operator#1332]
about: Writes end in time-outs and have not landed. Unknown is not done and not refused either; the target is
  read back and the write is made again until it shows the intent.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: controller, candidate: kafka-0, session: S1}
  - confirm: {component: controller, session: S1, address: "kafka-0:9091"}
  - revoke:  {component: controller, session: S1, reason: lost}
  - grant:   {component: controller, candidate: kafka-1, session: S2}
  - expect:
      target: {cm: {controller: {session: S1}}}
      without:     [yield]
  - fail:    {target: cm, error: timeout, times: 3, applied: false}
  - confirm: {component: controller, session: S2, address: "kafka-1:9091"}
  - advance: 3m
  - expect:
      view:   {controller: {phase: confirmed, candidate: kafka-1, session: S2, intent: {session: S2}}}
      target: {cm: {controller: {session: S2, address: "kafka-1:9091"}}}
      without:     [yield, grant, revoke]
  - advance: 10m
  - expect:
      target: {cm: {controller: {session: S2}}}
      without:     [push]
