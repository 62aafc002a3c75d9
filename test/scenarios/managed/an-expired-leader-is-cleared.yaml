name: an-expired-leader-is-cleared  # rule LeaseExpiry
about: The only replica dies. With onRevoke clear its address goes once its lease has ended, although nobody
  can follow. If it returns, it gets a new term. A pause keeps no dead leader in the targets either.
policy: {election: managed, onRevoke: clear}
lapses: true
steps:
  - join:    {candidate: node-a, components: [web]}
  - confirm: {component: web, session: S1, candidate: node-a, address: "http://node-a"}
  - silent:  node-a
  - advance: 9s
  - expect:  {target: {cm: {web: {session: S1}}}}
  - advance: 11s
  - expect:  {view: {web: {phase: vacant, intent: none}}, target: {cm: {web: absent}}}
  - advance: 30s
  - expect:  {alerts: [NoLeader]}
  - alive:   node-a
  - join:    {candidate: node-a, components: [web]}
  - advance: 1s
  - confirm: {component: web, session: S2, candidate: node-a, address: "http://node-a"}
  - expect:  {target: {cm: {web: {session: S2}}}}
  - join:    {candidate: node-b, components: [web]}
  - pause:   {}
  - silent:  node-a
  - advance: 20s
  - expect:  {view: {web: {phase: vacant}}, target: {cm: {web: absent}}}
  - resume:  {}
  - expect:  {view: {web: {phase: granted, candidate: node-b}}}
