name: repeated-grants-replace-heartbeats
about: Two candidates have reported their health once. The leader goes on repeating its grant, so the two are not all silent until that stops.
policy: {election: external}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: b, status: pass}
  - silent:  a
  - silent:  b
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 60s
  - expect:  {decisions: [{stale: {candidate: b}}]}
  - advance: 30s
  - expect:  {alerts: [LeaderSilent, ObserversSilent]}
  - grant:   {component: web, candidate: a, session: S1}
  - expect:  {alerts: []}
