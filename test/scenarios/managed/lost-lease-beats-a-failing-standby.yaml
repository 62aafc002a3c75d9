name: lost-lease-beats-a-failing-standby
about: A healthy leader that has lost its lease comes before a standby that fails its checks.
policy: {election: managed}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - confirm: {component: web, session: S1, address: "http://a"}
  - health:  {candidate: b, status: fail}
  - advance: 1m
  - release: {component: web, session: S1, reason: lost}
  - expect:  {view: {web: {phase: granted, candidate: a}}}
