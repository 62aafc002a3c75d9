name: a-schedule-waits-for-its-time  # rule Schedule
about: The transfer begins at its time, and there is only one schedule.
policy: {election: managed}
steps:
  - join:     {candidate: a}
  - join:     {candidate: b}
  - confirm:  {component: primary, session: S1, address: "a:1"}
  - schedule: {component: primary, at: 10m}
  - schedule: {component: primary, at: 20m}
  - expect:   {verdict: invalid}
  - advance:  599s
  - expect:   {without: [yield]}
  - advance:  1s
  - expect:   {decisions: [{yield: {session: S1, to: b}}]}
