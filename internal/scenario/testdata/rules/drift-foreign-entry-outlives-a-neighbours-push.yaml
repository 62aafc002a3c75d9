name: drift-foreign-entry-outlives-a-neighbours-push  # rule ForeignEntry
about: After a withdrawal another team writes its own entry. A push for the neighbour in the same object leaves it there.
policy: {election: external}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - grant:    {component: dispatcher, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - withdraw: {component: rest, session: S1, reason: deregistered}
  - write:    {target: cm, component: rest, entry: {session: F1, address: "http://elsewhere:8081"}, by: another team}
  - expect:
      view:   {rest: {intent: none, anomalies: [foreign-entry]}}
      target: {cm: {rest: {session: F1}}}
  - confirm:  {component: dispatcher, session: S1, address: "akka://jm-1/d"}
  - expect:
      target: {cm: {rest: {session: F1}, dispatcher: {session: S1}}}
