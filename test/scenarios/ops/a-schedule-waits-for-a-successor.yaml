name: a-schedule-waits-for-a-successor  # rule Schedule
about: The successor becomes fit within five minutes.
policy: {election: managed}
steps:
  - join:     {candidate: a}
  - join:     {candidate: b}
  - confirm:  {component: primary, session: S1, address: "a:1"}
  - schedule: {component: primary, at: 10m}
  - exclude:  {candidate: b, until: 14m}
  - advance:  13m
  - expect:   {without: [yield]}
  - advance:  1m
  - expect:   {decisions: [{yield: {session: S1, to: b}}]}
