name: withdrawn-entry-comes-back-older
about: An entry was withdrawn, and then an old copy of the object is restored over it, older sequence and all. That
  entry is ours and is taken down again; one that is written there at the withdrawal's sequence is somebody else's.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - withdraw: {component: rest, session: S1, reason: deregistered}
  - expect:
      view:   {rest: {intent: none}}
      target: {cm: {rest: absent}}
      without: [yield]
  - write:    {target: cm, component: rest, entry: {session: S1, address: "http://jm-1:8081"}, by: restore from backup, sequence: 1}
  - expect:
      view:   {rest: {intent: none, anomalies: none}}
      target: {cm: {rest: absent}}
      without: [yield, grant, revoke]
  - write:    {target: cm, component: rest, entry: {session: F1, address: "http://elsewhere:8081"}, by: another team}
  - advance:  5m
  - expect:
      view:   {rest: {intent: none, anomalies: [foreign-entry]}}
      target: {cm: {rest: {session: F1, address: "http://elsewhere:8081"}}}
      without: [yield, push]
