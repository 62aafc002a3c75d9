name: an-agent-ends-the-page-of-its-absence
about: The service has sent its grant once, and its agent is killed. The next agent ends the page (rule Restart).
policy: {election: external}
steps:
  - join:    {candidate: a, labels: {leadership-journal.io/agent: "true"}}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 1m
  - silent:  a
  - advance: 2m
  - expect:  {alerts: [LeaderSilent]}
  - join:    {candidate: a, incarnation: "2", labels: {leadership-journal.io/agent: "true"}}
  - expect:  {alerts: []}
  - advance: 10m
  - expect:  {alerts: []}
