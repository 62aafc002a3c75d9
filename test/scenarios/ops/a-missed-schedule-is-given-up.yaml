name: a-missed-schedule-is-given-up  # rule Schedule
about: A transfer that could not begin in time surprises nobody later.
policy: {election: managed}
steps:
  - join:     {candidate: a}
  - join:     {candidate: b}
  - confirm:  {component: primary, session: S1, address: "a:1"}
  - schedule: {component: primary, at: 10m}
  - pause:    {until: 16m}
  - advance:  20m
  - expect:   {without: [yield]}
  - schedule: {component: primary, at: 10m}
  - expect:   {verdict: applied}
