name: a-silent-leader-leaves
about: The holder's agent went silent, and then the holder left the group. That is no recovery.
policy: {election: external}
# rule LeaderSilent
steps:
  - join:    {candidate: k1, components: [a]}
  - health:  {candidate: k1, status: pass}
  - grant:   {component: a, candidate: k1, session: S1}
  - confirm: {component: a, session: S1, address: h1}
  - silent:  k1
  - advance: 2m
  - expect:  {alerts: [LeaderSilent]}
  - leave:   {candidate: k1}
  - expect:  {alerts: [LeaderSilent]}
