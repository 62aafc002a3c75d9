name: sick-leader-dies
about: Neither the silence nor the restart of a failing leader's agent is a recovery (rule YieldBlocked).
policy: {election: external}
steps:
  - join:    {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - silent:  a
  - advance: 5m
  - expect:  {alerts: [LeaderSilent, YieldBlocked], without: [clear]}
  - join:    {candidate: a, incarnation: "2", labels: {leadership-journal.io/agent: "true"}}
  - advance: 1m
  - expect:  {alerts: [LeaderSilent, YieldBlocked]}
  - health:  {candidate: a, incarnation: "2", status: pass}
  - expect:  {alerts: []}
