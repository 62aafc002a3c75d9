name: a-restart-cures-no-leader
about: A failing leader restarts and passes its checks. That is no recovery while it lacks the lock (rule Restart).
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
  - join:    {candidate: a, incarnation: "2"}
  - health:  {candidate: a, incarnation: "2", status: pass}
  - advance: 30s
  - expect:  {alerts: [YieldBlocked], without: [clear]}
  - grant:   {component: web, candidate: a, session: S1}
  - expect:  {alerts: []}
