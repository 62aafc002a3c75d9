name: a-foreign-entry-stays-when-the-fence-falls
about: b was withdrawn, and a foreign entry stands there, noted as such. Somebody rewinds the object's sequence while changing a. The repair of a
  takes b's foreign entry down.
policy: {election: external}
# rule ForeignEntry
steps:
  - grant:    {component: a, candidate: k1, session: A1}
  - grant:    {component: b, candidate: k1, session: B1}
  - confirm:  {component: a, session: A1, address: h1}
  - withdraw: {component: b, session: B1, reason: test}
  - write:    {target: cm, component: b, entry: {session: F1, address: f1}, by: somebody}
  - expect:   {view: {b: {anomalies: [foreign-entry]}}}
  - write:    {target: cm, component: a, entry: null, by: somebody, sequence: 1}
  - expect:   {target: {cm: {a: {address: h1}, b: {session: F1}}}}
