name: a-holder-that-joined-again-comes-last
about: k1's lease lapses during a pause, and it joins again before the resume. Two equal candidates are there then, and k1 joined first.
policy: {election: managed}
# rule LeaseExpiry
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - confirm: {component: a, session: S1, address: h1}
  - pause:   {}
  - silent:  k1
  - advance: 1m
  - alive:   k1
  - join:    {candidate: k1, components: [a]}
  - resume:  {}
  - expect:  {view: {a: {phase: granted, candidate: k2}}}
