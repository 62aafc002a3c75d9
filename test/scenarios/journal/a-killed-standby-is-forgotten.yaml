name: a-killed-standby-is-forgotten  # rule Delist
about: A killed candidate never leaves. One that sends heartbeats stays, and so does an excluded one.
forgetAfter: 7m
policy: {election: managed}
steps:
  - join:    {candidate: leader}
  - confirm: {component: primary, session: S1, address: "a:1"}
  - join:    {candidate: standby}
  - join:    {candidate: killed}
  - join:    {candidate: excluded}
  - exclude: {candidate: excluded}
  - silent:  killed
  - silent:  excluded
  - advance: 419s
  - expect:  {without: [forget]}
  - advance: 10m
  - expect:  {decisions: [{forget: {candidates: [killed]}}]}
