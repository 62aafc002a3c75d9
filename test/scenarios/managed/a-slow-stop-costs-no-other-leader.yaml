name: a-slow-stop-costs-no-other-leader
about: k1 leads a and b, and is slow to stop when a is transferred to k2. It finds its lease ended and joins again, as the product's own
  candidate does. a goes to k2; b, for which k1 is the only candidate, has no leader for an hour.
policy: {election: managed}
# rule Eligibility
steps:
  - join:     {candidate: k1, components: [a, b]}
  - join:     {candidate: k2, components: [a]}
  - health:   {candidate: k1, status: pass}
  - health:   {candidate: k2, status: pass}
  - confirm:  {component: a, session: A1, address: h1}
  - confirm:  {component: b, session: B1, address: h1}
  - transfer: {component: a, to: k2, force: true}
  - advance:  21s
  - join:     {candidate: k1, components: [a, b]}
  - advance:  20s
  - expect:   {view: {a: {candidate: k2}}}
  - advance:  1h
  - expect:   {view: {b: {phase: granted, candidate: k1}}, alerts: [GrantedUnconfirmed, NoLeader]}
