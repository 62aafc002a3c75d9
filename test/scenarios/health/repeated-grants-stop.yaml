name: repeated-grants-stop
about: A publisher that has not joined repeats its grant. That is its sign of life, also for the next instance of journald.
policy: {election: external}
steps:
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 30s
  - grant:   {component: web, candidate: a, session: S1}
  - projector: restart
  - advance: 89s
  - expect:  {without: [alert]}
  - advance: 1s
  - expect:  {alerts: [LeaderSilent]}
  - grant:   {component: web, candidate: a, session: S1}
  - expect:  {alerts: []}
  - advance: 90s
  - expect:  {alerts: [LeaderSilent]}
  - grant:   {component: web, candidate: b, session: S2}
  - confirm: {component: web, session: S2, address: "http://b"}
  - advance: 10m
  - expect:  {alerts: []}
