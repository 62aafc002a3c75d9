name: a-frozen-instance-changes-nothing  # invariant FencedPush
source: ["patroni/patroni#536"]
about: One journald freezes between reading the object and writing it. A second one takes over and shows a newer leader.
  When the first one goes on, its write is refused.
steps:
  - grant:     {component: db, candidate: pg-0, session: s1}
  - confirm:   {component: db, session: s1, address: "10.0.0.1:5432"}
  - projector: stall
  - confirm:   {component: db, session: s1, address: "10.0.0.2:5432"}
  - projector: second
  - revoke:    {component: db, session: s1, reason: lost}
  - grant:     {component: db, candidate: pg-1, session: s2}
  - confirm:   {component: db, session: s2, address: "10.0.0.3:5432"}
  - projector: wake
  - advance:   1m
  - expect:
      view:   {db: {phase: confirmed, candidate: pg-1}}
      target: {cm: {db: {session: s2, address: "10.0.0.3:5432"}}}
      alerts: []
