name: overlap-alert-ends-with-the-revoke
source: [hashicorp/consul#18271]
about: A second process is granted while the first has not let go. An alert says so until the first one's
  session is known to have ended; a new session of the same process is no overlap.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - grant:   {component: db, candidate: pg-0, session: S2}
  - confirm: {component: db, session: S2, address: "10.12.0.7:5432"}
  - expect:
      view:   {db: {phase: confirmed, session: S2, anomalies: none}}
      alerts: []
      without: [yield, alert]
  - grant:   {component: db, candidate: pg-1, session: S3}
  - expect:
      verdict: applied
      view:   {db: {phase: granted, candidate: pg-1, session: S3, intent: {session: S2}, anomalies: [overlapping-terms]}}
      target: {cm: {db: {session: S2}}}
      decisions: [{alert: {name: OverlappingTerms}}]
      alerts: [OverlappingTerms]
  - confirm: {component: db, session: S3, address: "10.12.0.8:5432"}
  - revoke:  {component: db, session: S1, reason: lost}
  - expect:
      target: {cm: {db: {session: S3}}}
      alerts: [OverlappingTerms]
      without: [yield, clear]
  - revoke:  {component: db, session: S2, reason: lost}
  - expect:
      verdict: stale
      view:   {db: {phase: confirmed, candidate: pg-1, session: S3}}
      target: {cm: {db: {session: S3, address: "10.12.0.8:5432"}}}
      decisions: [{clear: {name: OverlappingTerms}}]
      alerts: []
