name: publish-properties-are-shown-and-repaired  # rule Drift
about: The same address with other properties is written; an entry whose properties were changed is drift.
policy: {election: external}
targets: {cm: {}}
steps:
  - grant:   {component: c, candidate: a, session: S1}
  - confirm: {component: c, session: S1, address: "a:1", properties: {tls: "on"}}
  - confirm: {component: c, session: S1, address: "a:1", properties: {tls: "off"}}
  - expect:  {verdict: applied, view: {c: {anomalies: none}}}
  - write:   {target: cm, component: c, entry: {session: S1, candidate: a, address: "a:1", properties: {tls: "on"}}, by: k}
  - expect:  {view: {c: {anomalies: [drift]}}, decisions: []}
  - confirm: {component: c, session: S1, address: "a:1", properties: {tls: "off"}}
  - expect:  {verdict: duplicate, without: [push]}
