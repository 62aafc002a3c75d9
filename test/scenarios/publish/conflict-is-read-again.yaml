name: conflict-is-read-again
source: [patroni/patroni#1767, spring-cloud/spring-cloud-kubernetes#2032]
about: Writes are refused because something else keeps touching the object's version. That is a reason to read
  and compare again, never a loss of leadership, and a mere version change causes no write.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432"}
  - revoke:  {component: db, session: S1, reason: lost}
  - grant:   {component: db, candidate: pg-0, session: S2}
  - expect:
      target: {ep: {db: {session: S1}}}
      without:     [yield]
  - fail:    {target: ep, error: conflict, times: 3}
  - confirm: {component: db, session: S2, address: "10.12.3.19:5432"}
  - advance: 2m
  - expect:
      view:   {db: {phase: confirmed, candidate: pg-0, session: S2, intent: {session: S2, address: "10.12.3.19:5432"}}}
      target: {ep: {db: {session: S2, address: "10.12.3.19:5432"}}}
      without:     [yield, grant, revoke]
  - watch:   {component: db, target: ep, entry: {session: S2, address: "10.12.3.19:5432"}, revision: new}
  - advance: 2m
  - expect:
      view:   {db: {phase: confirmed, session: S2, anomalies: none}}
      target: {ep: {db: {session: S2, address: "10.12.3.19:5432"}}}
      without:     [push, yield, grant, revoke]
