name: drift-guard-erased-three-times  # rule Adoption
about: The system erases its entry and publishes another one, again and again, as each time that it elects. That is no drift.
policy: {election: external, authority: backend}
targets: {cm: {}}
steps:
  - write:   {target: cm, component: x, entry: {session: S1, candidate: jm-1, address: "x:1"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: x, entry: null, by: jm-1, holder: jm-1}
  - advance: 1s
  - write:   {target: cm, component: x, entry: {session: S2, candidate: jm-1, address: "x:1"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: x, entry: null, by: jm-1, holder: jm-1}
  - advance: 1s
  - write:   {target: cm, component: x, entry: {session: S3, candidate: jm-1, address: "x:1"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: x, entry: null, by: jm-1, holder: jm-1}
  - advance: 1s
  - write:   {target: cm, component: x, entry: {session: S4, candidate: jm-1, address: "x:1"}, by: jm-1, holder: jm-1}
  - advance: 2m
  - expect:  {view: {x: {session: S4, anomalies: none}}, alerts: [], decisions: [], without: [push]}
