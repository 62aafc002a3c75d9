name: erased-while-unconfirmed
source: [FLINK-40114]
about: The old entry is erased by a foreign hand while the new session has not confirmed. The intent is still
  the old entry, so that is put back, and the new confirmation then replaces it.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - expect:
      view:   {rest: {phase: granted, session: S2, intent: {session: S1}}}
      without:     [yield]
  - write:   {target: cm, component: rest, entry: null, by: an old jobmanager}
  - expect:
      view:   {rest: {phase: granted, candidate: jm-2, session: S2, intent: {session: S1}, anomalies: [drift]}}
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [yield, grant, revoke]
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - expect:
      view:   {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
