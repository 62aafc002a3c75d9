name: a-former-primary-reports-late
source: [vitessio/vitess#16373, vitessio/vitess#7906, vitessio/vitess#8120]
about: After a failover the reports of two former primaries arrive, and then the end of one. Clients stay with the
  new primary, and the alert about the unknown order ends as soon as the missing link is there.
policy: {election: external, authority: journal, onRevoke: clear}
targets: {zk: {}}
steps:
  - grant:   {component: primary, candidate: db-3, session: S3, follows: S2}
  - confirm: {component: primary, session: S3, address: "db-3:3306"}
  - grant:   {component: primary, candidate: db-1, session: S1, follows: S0, late: 1m}
  - confirm: {component: primary, session: S1, candidate: db-1, address: "db-1:3306"}
  - expect:
      target: {zk: {primary: {session: S3, address: "db-3:3306"}}}
      alerts: [OverlappingTerms]
  - grant:   {component: primary, candidate: db-2, session: S2, follows: S1, late: 30s}
  - confirm: {component: primary, session: S2, candidate: db-2, address: "db-2:3306"}
  - revoke:  {component: primary, session: S2, reason: lost}
  - expect:
      view:    {primary: {phase: confirmed, candidate: db-3, session: S3}}
      alerts:  []
      without: [push]
