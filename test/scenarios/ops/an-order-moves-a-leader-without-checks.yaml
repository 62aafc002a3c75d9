name: an-order-moves-a-leader-without-checks  # rule Fit
about: node-1 and node-2 have no health checks. An operator moves the lead from node-1 to the best other candidate, which is
  node-2, though no check of it has ever passed.
policy: {election: managed}
steps:
  - join:     {candidate: node-1}
  - join:     {candidate: node-2}
  - confirm:  {component: primary, session: S1, address: "node-1:5432"}
  - transfer: {component: primary}
  - expect:   {verdict: applied}
  - release:  {component: primary, session: S1, reason: yielded}
  - confirm:  {component: primary, session: S2, address: "node-2:5432"}
  - expect:   {view: {primary: {candidate: node-2}}}
