name: old-leader-rewrites-its-entry
source: [redis/redis#1445, cloudnative-pg/cloudnative-pg#7407]
about: The leader of the term before wakes up and writes its own old entry over the new one, again and again.
  Each time the newer intent is put back.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: primary, candidate: pg-1, session: S1}
  - confirm: {component: primary, session: S1, address: "pg-1.db.svc:5432"}
  - revoke:  {component: primary, session: S1, reason: expired}
  - grant:   {component: primary, candidate: pg-2, session: S2}
  - confirm: {component: primary, session: S2, address: "pg-2.db.svc:5432"}
  - expect:
      target: {cm: {primary: {session: S2}}}
      without:     [yield]
  - write:   {target: cm, component: primary, entry: {session: S1, address: "pg-1.db.svc:5432"}, by: pg-1}
  - expect:
      view:   {primary: {phase: confirmed, candidate: pg-2, session: S2, intent: {session: S2}, anomalies: [drift]}}
      target: {cm: {primary: {session: S2, address: "pg-2.db.svc:5432"}}}
      without:     [yield, grant, revoke]
  - advance: 10s
  - write:   {target: cm, component: primary, entry: {session: S1, address: "pg-1.db.svc:5432"}, by: pg-1}
  - advance: 1m
  - expect:
      view:   {primary: {phase: confirmed, session: S2, intent: {session: S2}}}
      target: {cm: {primary: {session: S2, address: "pg-2.db.svc:5432"}}}
      without:     [yield, grant, revoke]
