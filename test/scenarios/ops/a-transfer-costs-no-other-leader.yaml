name: a-transfer-costs-no-other-leader
about: k1 leads a and b, and does not stop in time when a is transferred. It lives and is healthy all the while, but b loses its leader too.
policy: {election: managed}
# rule ReleaseTimeout
steps:
  - join:     {candidate: k1, components: [a, b]}
  - join:     {candidate: k2, components: [a]}
  - health:   {candidate: k1, status: pass}
  - health:   {candidate: k2, status: pass}
  - confirm:  {component: b, session: B1, address: h1}
  - transfer: {component: a, to: k2}
  - advance:  5m
  - expect:   {view: {b: {phase: confirmed, candidate: k1}}, alerts: [GrantedUnconfirmed, NoLeader, YieldIgnored]}
