name: new-address-same-session
source: [patroni/patroni#1698]
about: The leader's pod dies hard and is back with a new IP before its lease ends, still holding the same
  session. The new address replaces the old one, and the old confirmation delivered again does not undo it.
policy: {election: external, authority: journal}
targets: {ep: {}}
steps:
  - grant:   {component: db, candidate: pg-0, session: S1}
  - confirm: {component: db, session: S1, address: "10.12.0.7:5432"}
  - expect:
      target: {ep: {db: {session: S1, address: "10.12.0.7:5432"}}}
      without:     [yield]
  - confirm: {component: db, session: S1, address: "10.12.3.19:5432"}
  - expect:
      verdict: applied
      view:    {db: {phase: confirmed, candidate: pg-0, session: S1, intent: {session: S1, address: "10.12.3.19:5432"}}}
      target:  {ep: {db: {session: S1, address: "10.12.3.19:5432"}}}
      without:      [yield]
  - redeliver: 2
  - watch:   {component: db, target: ep, entry: {session: S1, address: "10.12.0.7:5432"}, revision: old}
  - expect:
      view:   {db: {phase: confirmed, intent: {session: S1, address: "10.12.3.19:5432"}}}
      target: {ep: {db: {session: S1, address: "10.12.3.19:5432"}}}
      without:     [push]
