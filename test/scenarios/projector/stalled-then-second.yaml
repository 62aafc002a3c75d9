name: stalled-then-second
source: [patroni/patroni#536, JasperFx/marten#4007]
about: The projector freezes in the middle of a push, another instance takes over and publishes a newer
  leader, and then the first one wakes. Its late write must not bring the older leader back.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432"}
  - revoke:  {component: db, session: S1, reason: lost}
  - grant:   {component: db, candidate: pg-1, session: S2}
  - expect:
      target: {ep: {db: {session: S1}}}
      without:     [yield]
  - projector: stall
  - confirm: {component: db, session: S2, address: "10.12.0.8:5432"}
  - projector: second
  - expect:
      view:   {db: {phase: confirmed, session: S2}}
      target: {ep: {db: {session: S2, address: "10.12.0.8:5432"}}}
      without:     [yield]
  - revoke:  {component: db, session: S2, reason: lost}
  - grant:   {component: db, candidate: pg-2, session: S3}
  - confirm: {component: db, session: S3, address: "10.12.0.9:5432"}
  - expect:
      target: {ep: {db: {session: S3}}}
      without:     [yield]
  - projector: wake
  - expect:
      view:   {db: {phase: confirmed, candidate: pg-2, session: S3, intent: {session: S3}}}
      target: {ep: {db: {session: S3, address: "10.12.0.9:5432"}}}
      without:     [yield, grant, revoke]
  - advance: 5m
  - expect:
      target: {ep: {db: {session: S3, address: "10.12.0.9:5432"}}}
      without:     [push]
