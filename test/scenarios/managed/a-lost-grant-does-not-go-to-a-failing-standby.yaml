name: a-lost-grant-does-not-go-to-a-failing-standby
about: The leader shuts down, and its successor loses its lease before it has confirmed. The only standby fails its check, so the successor
  is elected again.
policy: {election: managed, health: {failureThreshold: 1}}
# rule Resume
steps:
  - join:    {candidate: k1, components: [a]}
  - confirm: {component: a, session: S1, candidate: k1, address: h1}
  - join:    {candidate: k2, components: [a]}
  - join:    {candidate: k3, components: [a]}
  - health:  {candidate: k3, status: fail}
  - leave:   {candidate: k1, reason: shutdown}
  - expect:  {view: {a: {candidate: k2}}}
  - release: {component: a, session: S2, reason: lost}
  - expect:  {view: {a: {candidate: k2}}}
