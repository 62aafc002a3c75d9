name: attempts-go-on-from-the-clock
source: [patroni/patroni#1698]
about: The leader's process was restarted, still holds its session and has forgotten how often it confirmed, so it
  counts from the clock. Its new address counts, and what its former self sent late does not.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432", attempt: 1}
  - confirm: {component: db, session: S1, address: "10.12.0.8:5432", attempt: 2}
  - confirm: {component: db, session: S1, address: "10.12.3.19:5432", attempt: 1764556800000}
  - expect:
      verdict: applied
      view:   {db: {phase: confirmed, session: S1, intent: {session: S1, address: "10.12.3.19:5432"}, anomalies: [address-changed]}}
      target: {ep: {db: {session: S1, address: "10.12.3.19:5432"}}}
      without: [yield]
  - confirm: {component: db, session: S1, address: "10.12.0.8:5432", attempt: 3}
  - expect:
      verdict: duplicate
      view:   {db: {intent: {session: S1, address: "10.12.3.19:5432"}}}
      target: {ep: {db: {session: S1, address: "10.12.3.19:5432"}}}
      without: [yield, push]
  - confirm: {component: db, session: S1, address: "10.12.3.20:5432", attempt: 1764556800001}
  - expect:
      verdict: applied
      target: {ep: {db: {session: S1, address: "10.12.3.20:5432"}}}
      without: [yield]
  - revoke:  {component: db, session: S1, reason: lost}
  - grant:   {component: db, candidate: pg-0, session: S2}
  - confirm: {component: db, session: S2, address: "10.12.3.20:5432", attempt: 1}
  - expect:
      verdict: applied
      view:   {db: {phase: confirmed, session: S2, intent: {session: S2}}}
      target: {ep: {db: {session: S2, address: "10.12.3.20:5432"}}}
      without: [yield]
