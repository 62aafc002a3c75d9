name: same-address-again-under-a-frozen-write
source: [patroni/patroni#536, patroni/patroni#1698]
about: A leader's address changes and changes back, and the write of the one in between is frozen in an instance that
  has been replaced. Although the target already shows the right address it is written, so that the frozen write fails.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:     {component: db, candidate: pg-0, session: S1}
  - confirm:   {component: db, session: S1, address: "10.12.0.7:5432"}
  - expect:
      target: {ep: {db: {session: S1, address: "10.12.0.7:5432"}}}
      without: [yield]
  - projector: stall
  - confirm:   {component: db, session: S1, address: "10.12.0.8:5432"}
  - confirm:   {component: db, session: S1, address: "10.12.0.7:5432"}
  - projector: second
  - expect:
      view:   {db: {phase: confirmed, intent: {address: "10.12.0.7:5432"}}}
      target: {ep: {db: {session: S1, address: "10.12.0.7:5432"}}}
      without: [yield]
  - projector: wake
  - expect:
      view:   {db: {phase: confirmed, intent: {address: "10.12.0.7:5432"}, anomalies: [address-changed]}}
      target: {ep: {db: {session: S1, address: "10.12.0.7:5432"}}}
      without: [yield]
  - advance:   5m
  - expect:
      target: {ep: {db: {session: S1, address: "10.12.0.7:5432"}}}
      alerts: []
      without: [yield, push]
