name: a-silent-leader-ends-a-hold-down  # rule HoldDown
about: The policy moves the lead away from a silent node. The only other one has yielded a moment ago and is held down, but it is
  well, and better than nobody.
policy: {election: external, health: {staleAfter: 90s, holdDown: 30m, silentLeader: yield}}
steps:
  - join:    {candidate: node-1}
  - join:    {candidate: node-2}
  - health:  {candidate: node-1, status: pass}
  - health:  {candidate: node-2, status: pass}
  - grant:   {component: primary, candidate: node-1, session: S1}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - revoke:  {component: primary, session: S1, reason: yielded}
  - grant:   {component: primary, candidate: node-2, session: S2}
  - confirm: {component: primary, session: S2, address: "node-2:5432"}
  - health:  {candidate: node-1, status: pass}
  - silent:  node-2
  - advance: 2m
  - expect:  {view: {primary: {candidate: node-2, yield: {to: node-1}}}}
