name: a-second-order-names-another
source: ["cloudnative-pg/cloudnative-pg#11346", "kubernetes/kubernetes#138066", "apache/hadoop#7992 (YARN-11870)"]
about: The lead was ordered to n-2, and the leader's elector never followed. n-2 is gone for good since. An hour later the operator orders
  it to n-3.
policy: {election: external}
steps:
  - join:     {candidate: n-1}
  - join:     {candidate: n-2}
  - join:     {candidate: n-3}
  - health:   {candidate: n-1, status: pass}
  - health:   {candidate: n-2, status: pass}
  - health:   {candidate: n-3, status: pass}
  - grant:    {component: c, candidate: n-1, session: S1}
  - confirm:  {component: c, session: S1, address: "n-1"}
  - transfer: {component: c, to: n-2}
  - leave:    {candidate: n-2}
  - advance:  1h
  - health:   {candidate: n-1, status: pass}
  - health:   {candidate: n-3, status: pass}
  - expect:   {view: {c: {yield: none}}, alerts: [OrderDropped]}
  - transfer: {component: c, to: n-3}
  - expect:
      verdict:   applied
      view:      {c: {yield: {to: n-3}}}
      decisions: [{clear: {name: OrderDropped}}, {yield: {to: n-3}}]
