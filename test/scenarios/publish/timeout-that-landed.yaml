name: timeout-that-landed
source: [FLINK-22494, pathosDev/actor-ts#142]
about: The answer to a write is lost, but the write has landed. Its outcome is unknown until it is read back;
  then there is nothing left to write.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: resolver, candidate: node-a, session: S1}
  - expect:
      target: {cm: {resolver: absent}}
      without:     [push]
  - fail:    {target: cm, error: timeout, times: 1, applied: true}
  - confirm: {component: resolver, session: S1, address: "tcp://node-a:2551"}
  - expect:
      view:   {resolver: {phase: confirmed, session: S1}}
      target: {cm: {resolver: {session: S1, address: "tcp://node-a:2551"}}}
      without:     [yield]
  - advance: 5m
  - expect:
      view:   {resolver: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: none}}
      target: {cm: {resolver: {session: S1}}}
      without:     [push, yield, grant, revoke]
