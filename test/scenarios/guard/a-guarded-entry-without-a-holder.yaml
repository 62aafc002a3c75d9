name: a-guarded-entry-without-a-holder
about: A guarded target shows an entry, but nobody holds its lock, so that nothing is adopted.
policy: {election: external, authority: backend}
# rule Adoption
steps:
  - write:  {target: cm, component: a, entry: {session: F1, address: f1}, by: somebody}
  - expect: {view: {a: {phase: vacant, intent: none, anomalies: none}}}
