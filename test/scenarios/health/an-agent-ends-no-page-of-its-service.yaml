name: an-agent-ends-no-page-of-its-service
about: The service's repeated grants stop together with its agent, so the agent's return is not enough (rule Restart).
policy: {election: external}
steps:
  - join:    {candidate: a, labels: {leadership-journal.io/agent: "true"}}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 10s
  - silent:  a
  - advance: 2m
  - expect:  {alerts: [LeaderSilent]}
  - join:    {candidate: a, incarnation: "2", labels: {leadership-journal.io/agent: "true"}}
  - advance: 5m
  - expect:  {alerts: [LeaderSilent], without: [clear]}
  - grant:   {component: web, candidate: a, session: S1}
  - expect:  {alerts: []}
