name: a-foreign-entry-under-a-neighbours-sequence
about: While a's new address still hangs at the target, somebody puts a foreign entry there. b's write had raised the object's sequence.
policy: {election: external}
# rule Drift
steps:
  - grant:   {component: a, candidate: k1, session: S1}
  - grant:   {component: b, candidate: k1, session: S2}
  - confirm: {component: a, session: S1, address: h1}
  - confirm: {component: b, session: S2, address: h1}
  - hold:    cm
  - confirm: {component: a, session: S1, address: h2}
  - write:   {target: cm, component: a, entry: {session: F1, address: f1}, by: somebody}
  - expect:  {view: {a: {anomalies: [drift]}}}
