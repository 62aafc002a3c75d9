name: a-schedule-does-not-move-the-lead-back  # rule Schedule
about: The lead has left its holder before the time, so nothing is left to do.
policy: {election: managed}
steps:
  - join:     {candidate: a}
  - join:     {candidate: b}
  - confirm:  {component: primary, session: S1, address: "a:1"}
  - schedule: {component: primary, at: 10m}
  - release:  {component: primary, session: S1, reason: resigned}
  - confirm:  {component: primary, session: S2, address: "b:1"}
  - advance:  20m
  - expect:   {view: {primary: {candidate: b}}, without: [yield]}
