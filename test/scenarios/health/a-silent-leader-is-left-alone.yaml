name: a-silent-leader-is-left-alone
about: Two agents fall silent together, which counts against neither. When the other one leaves, the leader is unhealthy from then on.
policy: {election: external, health: {failureThreshold: 1, staleAfter: 20s, silentLeader: yield}}
steps:
  - join:    {candidate: node-1, components: [web]}
  - join:    {candidate: node-2, components: [other]}
  - grant:   {component: other, candidate: node-3, session: S2}
  - confirm: {component: other, session: S2, address: "node-3:80"}
  - grant:   {component: web, candidate: node-1, session: S1}
  - health:  {candidate: node-1, status: fail}
  - health:  {candidate: node-2, status: pass}
  - silent:  node-1
  - silent:  node-2
  - advance: 21s
  - alive:   node-1 # its heartbeats are back, but its checks hang
  - confirm: {component: web, session: S1, address: "node-1:80"}
  - advance: 5s
  - leave:   {candidate: node-2}
  - advance: 30s
  - expect:  {alerts: [YieldBlocked]}
