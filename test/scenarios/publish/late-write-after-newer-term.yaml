name: late-write-after-newer-term
source: [patroni/patroni#536]
about: The write for the first leader hangs so long that a second one is granted and confirmed meanwhile.
  Whatever the late write does, the second leader's entry is what remains.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - hold:    ep
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432"}
  - expect:
      view:   {db: {phase: confirmed, session: S1}}
      target: {ep: {db: absent}}
      without:     [yield]
  - advance: 40s
  - revoke:  {component: db, session: S1, reason: expired}
  - grant:   {component: db, candidate: pg-1, session: S2}
  - confirm: {component: db, session: S2, address: "10.12.0.8:5432"}
  - let:     ep
  - advance: 2m
  - expect:
      view:   {db: {phase: confirmed, candidate: pg-1, session: S2, intent: {session: S2}}}
      target: {ep: {db: {session: S2, address: "10.12.0.8:5432"}}}
      without:     [yield]
  - advance: 10m
  - expect:
      target: {ep: {db: {session: S2, address: "10.12.0.8:5432"}}}
      without:     [push]
