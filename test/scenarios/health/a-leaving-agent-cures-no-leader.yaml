name: a-leaving-agent-cures-no-leader
about: The agent of a failing leader restarts, while the service keeps repeating its grant. Only a check that passes ends the page.
policy: {election: external}
steps:
  - join:    {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - advance: 40s
  - expect:  {alerts: [YieldBlocked]}
  - leave:   {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 10s
  - expect:  {alerts: [YieldBlocked], without: [clear]}
  - join:    {candidate: a, incarnation: "2", labels: {leadership-journal.io/agent: "true"}}
  - advance: 10s
  - expect:  {alerts: [YieldBlocked], without: [clear]}
  - health:  {candidate: a, incarnation: "2", status: pass}
  - expect:  {alerts: []}
