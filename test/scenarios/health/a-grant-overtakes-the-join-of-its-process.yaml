name: a-grant-overtakes-the-join-of-its-process
about: A restarted process wins at once, and its grant is stored before its join. The term is its own (rule Restart).
policy: {election: external}
steps:
  - join:    {candidate: a}
  - advance: 10s
  - grant:   {component: web, candidate: a, session: S1}
  - join:    {candidate: a, incarnation: "2"}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 10m
  - expect:  {alerts: [], without: [alert]}
