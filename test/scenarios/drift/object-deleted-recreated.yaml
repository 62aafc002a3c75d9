name: object-deleted-recreated
source: [patroni/patroni#1387, KubernetesLeaderElectionDriverTest.testLeaderConfigMapDeletedExternally]
about: The platform deletes the whole object that shows two leaders. It is made again with both entries, and
  no healthy leader loses its term over it.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - grant:   {component: pooler, candidate: pg-0, session: S1}
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432"}
  - confirm: {component: pooler, session: S1, address: "10.12.0.7:6432"}
  - expect:
      target: {ep: {db: {session: S1}, pooler: {session: S1}}}
      without:     [yield]
  - drop:    ep
  - expect:
      view:
        db: {phase: confirmed, candidate: pg-0, session: S1}
        pooler: {phase: confirmed, candidate: pg-0, session: S1}
      target: {ep: {db: {session: S1, address: "10.12.0.7:5432"}, pooler: {session: S1, address: "10.12.0.7:6432"}}}
      without:     [yield, grant, revoke]
