name: a-restarted-process-ends-no-page
about: A dead leader restarts and runs, but only its grant shows that it has the lock (rule Restart).
policy: {election: external}
steps:
  - join:    {candidate: a, heartbeats: true}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 1m
  - silent:  a
  - advance: 2m
  - expect:  {alerts: [LeaderSilent]}
  - join:    {candidate: a, incarnation: "2", heartbeats: true}
  - health:  {candidate: a, incarnation: "2", status: pass}
  - advance: 1m
  - projector: restart
  - advance: 5m
  - leave:   {candidate: a, incarnation: "2", reason: shutdown}
  - advance: 1m
  - join:    {candidate: a, incarnation: "3", heartbeats: true}
  - advance: 1m
  - expect:  {alerts: [LeaderSilent], without: [clear, revoke]}
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 29s
  - expect:  {alerts: [LeaderSilent]} # the checks that it had before may still report
  - advance: 10m
  - expect:  {alerts: []}
  - silent:  a
  - advance: 90s
  - expect:  {alerts: [LeaderSilent]}
