name: an-excluded-winner-gives-way
about: An elector knows nothing of an exclusion, and elects the excluded k1. It leads until another one can.
policy: {election: external}
# rule ExcludedGrant
steps:
  - join:    {candidate: k1, components: [a]}
  - exclude: {candidate: k1}
  - grant:   {component: a, candidate: k1, session: S1}
  - confirm: {component: a, session: S1, address: "k1:8081"}
  - join:    {candidate: k2, components: [a]}
  - health:  {candidate: k2, status: pass}
  - expect:
      view: {a: {candidate: k1, yield: {to: k2}}}
