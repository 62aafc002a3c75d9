name: the-last-candidate-leaves-a-paused-group
about: The only candidate of a paused group misses its lease, and leaves before an alert is due. Its term stays
  open, and a leader is still wanted.
policy: {election: managed}
steps:
  - join:    {candidate: node-a, components: [web]}
  - confirm: {component: web, session: S1, candidate: node-a, address: "http://node-a"}
  - silent:  node-a
  - pause:   {}
  - advance: 29s
  - leave:   {candidate: node-a}
  - advance: 1m
  - expect:
      alerts: [NoLeader]
