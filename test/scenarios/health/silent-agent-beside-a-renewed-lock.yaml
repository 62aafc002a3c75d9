name: silent-agent-beside-a-renewed-lock
about: An observer sees the leader hold its lock, so only its health is unknown (rule AgentSilent), until the observer is interrupted too.
policy: {election: external}
steps:
  - join:    {candidate: a}
  - health:  {candidate: a, status: pass}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - watch:   {observer: kubernetes, component: web, entry: {session: S1, candidate: a, address: "http://a"}}
  - silent:  a
  - advance: 5m
  - expect:  {alerts: [AgentSilent]}
  - watch:   {observer: kubernetes, since: 5s}
  - advance: 60s
  - expect:  {alerts: [AgentSilent]}
  - advance: 30s
  - expect:  {alerts: [LeaderSilent]}
