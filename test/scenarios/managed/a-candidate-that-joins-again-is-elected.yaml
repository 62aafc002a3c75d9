name: a-candidate-that-joins-again-is-elected
about: k1's lease lapsed. It lives again and joins anew, for another component, which then has no leader for an hour.
policy: {election: managed}
# rule Eligibility
steps:
  - join:    {candidate: k1, components: [a]}
  - silent:  k1
  - advance: 2m
  - alive:   k1
  - join:    {candidate: k1, components: [b]}
  - advance: 1h
  - expect:  {view: {b: {candidate: k1}}}
