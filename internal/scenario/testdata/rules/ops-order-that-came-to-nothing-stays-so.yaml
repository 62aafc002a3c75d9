name: ops-order-that-came-to-nothing-stays-so  # rule Transfer
about: A transfer to a silent node came to nothing. It is not carried out half an hour later, when the policy has longer leases.
policy: {election: managed, health: {staleAfter: 2h}}
steps:
  - join:     {candidate: node-1}
  - join:     {candidate: node-2}
  - health:   {candidate: node-1, status: pass}
  - health:   {candidate: node-2, status: pass}
  - confirm:  {component: primary, session: S1, address: "node-1:5432"}
  - silent:   node-2
  - advance:  30s
  - transfer: {component: primary, to: node-2}
  - expect:   {verdict: applied, view: {primary: {yield: none}}}
  - advance:  30s
  - alive:    node-2
  - advance:  30m
  - expect:   {view: {primary: {yield: none}}}
  - policy:   {policy: {election: managed, health: {staleAfter: 2h}, lease: {duration: 1h, renewEvery: 5s, releaseWithin: 15s}}}
  - expect:   {without: [yield], view: {primary: {candidate: node-1, yield: none}}}
