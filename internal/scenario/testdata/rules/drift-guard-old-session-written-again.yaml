name: drift-guard-old-session-written-again  # rule Adoption
about: The former leader writes its old entry over the new one's. A closed session is not adopted again, and the system's own value is left.
policy: {election: external, authority: backend}
targets: {cm: {}}
steps:
  - write:   {target: cm, component: r, entry: {session: S1, candidate: jm-1, address: "jm-1:1"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: r, entry: {session: S2, candidate: jm-2, address: "jm-2:1"}, by: jm-2, holder: jm-2}
  - write:   {target: cm, component: r, entry: {session: S1, candidate: jm-1, address: "jm-1:1"}, by: jm-1, holder: jm-2}
  - advance: 30s
  - expect:
      view:   {r: {phase: confirmed, candidate: jm-2, session: S2, intent: {session: S2}, anomalies: [drift]}}
      target: {cm: {r: {session: S1}}}
      without: [push]
