name: an-adoption-is-no-overlap
about: A guarded system moves its leader from k1 to k2 while k1's term is open.
policy: {election: external, authority: backend}
# rule Adoption
steps:
  - write:  {target: cm, component: a, entry: {session: S1, candidate: k1, address: h1}, by: system, holder: k1}
  - write:  {target: cm, component: a, entry: {session: S2, candidate: k2, address: h2}, by: system, holder: k2}
  - expect: {view: {a: {candidate: k2, anomalies: none}}, alerts: []}
