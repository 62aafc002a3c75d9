name: arrives-after-its-own-revoke
source: ["kubernetes/kubernetes#67651"]
about: The word that a session ended reaches the journal before the word that it began. That session leads no
  more, when its grant comes and when its confirmation comes; the next one does.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432"}
  - revoke:  {component: db, session: S2, reason: lost}
  - expect:
      verdict: stale
      view:   {db: {phase: confirmed, candidate: pg-0, session: S1}}
      without: [yield]
  - grant:   {component: db, candidate: pg-1, session: S2}
  - expect:
      verdict: stale
      view:   {db: {phase: confirmed, candidate: pg-0, session: S1, anomalies: none}}
      alerts: []
      without: [yield, push]
  - confirm: {component: db, session: S2, candidate: pg-1, address: "10.12.0.8:5432"}
  - expect:
      view:   {db: {phase: confirmed, candidate: pg-0, session: S1, intent: {session: S1}}}
      target: {cm: {db: {session: S1, address: "10.12.0.7:5432"}}}
      without: [yield, push]
  - revoke:  {component: db, session: S1, reason: lost}
  - grant:   {component: db, candidate: pg-1, session: S3}
  - confirm: {component: db, session: S3, address: "10.12.0.8:5432"}
  - expect:
      verdict: applied
      view:   {db: {phase: confirmed, candidate: pg-1, session: S3}}
      target: {cm: {db: {session: S3, address: "10.12.0.8:5432"}}}
      without: [yield]
