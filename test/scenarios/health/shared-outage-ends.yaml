name: shared-outage-ends
about: The standby finds first that the common database is back. The leader passes its next run too, and stays (rule SharedFault).
policy: {election: external}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: b, status: pass}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - health:  {candidate: b, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - advance: 20s
  - health:  {candidate: b, status: pass}
  - advance: 10s
  - health:  {candidate: a, status: pass}
  - advance: 5m
  - expect:  {alerts: [], without: [yield]}
