name: withdraw-outlives-a-frozen-write
source: [KAFKA-6082, patroni/patroni#536]
about: An instance freezes in the middle of a write, its successor takes the entry down, and then somebody deletes the
  whole object, its sequence too. The frozen write wakes up and brings nothing back.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:     {component: rest, candidate: jm-1, session: S1}
  - confirm:   {component: rest, session: S1, address: "http://jm-1:8081"}
  - projector: stall
  - confirm:   {component: rest, session: S1, address: "http://jm-1:8082"}
  - projector: second
  - withdraw:  {component: rest, session: S1, reason: deregistered}
  - expect:
      view:   {rest: {intent: none}}
      target: {cm: {rest: absent}}
      without: [yield]
  - drop:      cm
  - projector: wake
  - expect:
      view:   {rest: {phase: confirmed, intent: none}}
      target: {cm: {rest: absent}}
      without: [yield, revoke]
  - advance:   5m
  - expect:
      view:   {rest: {intent: none}}
      target: {cm: {rest: absent}}
      without: [yield, push]
