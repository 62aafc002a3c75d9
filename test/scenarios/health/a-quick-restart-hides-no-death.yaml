name: a-quick-restart-hides-no-death
about: The leader is back before it is missed, and wins only one of its two locks again. The other one pages (rule Restart).
policy: {election: external}
steps:
  - join:    {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - grant:   {component: job, candidate: a, session: J1}
  - confirm: {component: job, session: J1, address: "http://a"}
  - advance: 1m
  - join:    {candidate: a, incarnation: "2"}
  - grant:   {component: job, candidate: a, session: J2, follows: J1}
  - confirm: {component: job, session: J2, address: "http://a"}
  - advance: 80s
  - expect:  {alerts: []}
  - advance: 10s
  - expect:  {alerts: [LeaderSilent]}
  - projector: restart
  - advance: 5s
  - grant:   {component: job, candidate: a, session: J2}
  - advance: 1m
  - expect:  {alerts: [LeaderSilent], without: [clear]}
  - grant:   {component: web, candidate: a, session: S2, follows: S1}
  - confirm: {component: web, session: S2, address: "http://a"}
  - advance: 10m
  - expect:  {alerts: []}
