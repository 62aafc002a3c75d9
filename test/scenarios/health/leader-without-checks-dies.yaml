name: leader-without-checks-dies
about: A leader that only sends heartbeats stops them. It keeps its address, and only a new heartbeat ends the alert, not a restart of journald (rule LeaderSilent).
policy: {election: external}
steps:
  - join:    {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 10m
  - silent:  a
  - advance: 85s
  - expect:  {alerts: []}
  - advance: 5s
  - expect:  {alerts: [LeaderSilent], target: {cm: {web: {session: S1}}}}
  - projector: restart
  - advance: 30s
  - expect:  {alerts: [LeaderSilent], without: [clear, revoke, yield]}
  - alive:   a
  - expect:  {alerts: []}
