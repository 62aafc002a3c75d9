name: an-agent-that-starts-anew-ends-nothing
about: The agent beside a leader is upgraded, while the process leads on. Nobody is missed.
policy: {election: external}
steps:
  - join:    {candidate: node-1}
  - health:  {candidate: node-1, status: pass}
  - grant:   {component: primary, candidate: node-1, session: S1}
  - confirm: {component: primary, session: S1, address: "node-1:5432"}
  - leave:   {candidate: node-1, reason: upgrade}
  - advance: 5s
  - join:    {candidate: node-1, incarnation: "2", labels: {leadership-journal.io/agent: "true"}}
  - health:  {candidate: node-1, incarnation: "2", status: pass}
  - advance: 5m
  - expect:
      view:   {primary: {phase: confirmed, candidate: node-1}}
      alerts: []
