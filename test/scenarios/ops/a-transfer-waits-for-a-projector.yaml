name: a-transfer-waits-for-a-projector
about: A transfer is accepted while no projector runs. When one runs again k2 is as fit as before, and nothing is done.
policy: {election: managed}
# rule Transfer
steps:
  - join:      {candidate: k1, components: [a]}
  - join:      {candidate: k2, components: [a]}
  - health:    {candidate: k2, status: pass}
  - confirm:   {component: a, session: S1, address: h1}
  - projector: crash
  - transfer:  {component: a, to: k2}
  - expect:    {verdict: applied}
  - advance:   16s
  - projector: restart
  - advance:   5s
  - expect:    {view: {a: {candidate: k1, yield: {to: k2}}}}
