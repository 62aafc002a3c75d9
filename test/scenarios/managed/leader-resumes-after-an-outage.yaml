name: leader-resumes-after-an-outage
about: A leader has stopped only because journald was away, so it leads again (rule Resume). A later loss of its lease is its own.
policy: {election: managed}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 1m
  - projector: restart
  - release: {component: web, session: S1, reason: lost}
  - expect:  {view: {web: {phase: granted, candidate: a}}}
  - confirm: {component: web, session: S2, address: "http://a"}
  - advance: 1s
  - release: {component: web, session: S2, reason: lost}
  - expect:  {view: {web: {candidate: b}}}
