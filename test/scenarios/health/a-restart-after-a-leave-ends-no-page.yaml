name: a-restart-after-a-leave-ends-no-page
about: The leader leaves without a revoke. Its next process leads only once it repeats the grant (rule Restart).
policy: {election: external}
steps:
  - join:    {candidate: a}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 1m
  - leave:   {candidate: a, reason: shutdown}
  - advance: 1m
  - expect:  {alerts: [NoLeader]}
  - join:    {candidate: a, incarnation: "2"}
  - advance: 5m
  - expect:  {alerts: [NoLeader], without: [clear]}
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 10m
  - expect:  {alerts: []}
