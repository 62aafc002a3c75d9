name: dead-standby-under-a-long-lease
about: The lease of a dead standby still runs, but it has missed its heartbeats, so it comes last (rule Doubt).
policy: {election: managed, lease: {duration: 2m}}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - join:    {candidate: c}
  - confirm: {component: web, session: S1, address: "http://a"}
  - silent:  b
  - advance: 30s
  - leave:   {candidate: a, reason: shutdown}
  - expect:  {view: {web: {candidate: c}}}
