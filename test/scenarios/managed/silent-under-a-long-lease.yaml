name: silent-under-a-long-lease
about: The host of a leader without checks is lost. The alert does not wait for the end of a long lease.
policy: {election: managed, lease: {duration: 10m}}
steps:
  - join:    {candidate: a}
  - confirm: {component: web, session: S1, address: "http://a"}
  - silent:  a
  - advance: 90s
  - expect:  {alerts: [LeaderSilent], without: [revoke]}
  - advance: 9m
  - expect:  {alerts: [LeaderSilent, NoLeader]}
