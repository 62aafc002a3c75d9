name: newer-sequence-is-left-alone
about: Another journal has written the object with a higher sequence. Neither its entry nor a newer confirmation
  of ours is written over it, and once that object is deleted ours is made anew.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without: [yield]
  - write:   {target: cm, component: rest, entry: {session: X9, address: "http://jm-9:8081"}, by: another journal, sequence: 1000000}
  - expect:
      view:   {rest: {phase: confirmed, session: S1, intent: {session: S1}, anomalies: [drift]}}
      target: {cm: {rest: {session: X9, address: "http://jm-9:8081"}}}
      alerts: []
      without: [yield, grant, revoke, push]
  - confirm: {component: rest, session: S1, address: "http://jm-1:8082"}
  - expect:
      verdict: applied
      view:   {rest: {phase: confirmed, session: S1, intent: {session: S1, address: "http://jm-1:8082"}}}
      target: {cm: {rest: {session: X9}}}
      without: [yield, grant, revoke, push]
  - advance: 70s
  - expect:
      target: {cm: {rest: {session: X9}}}
      alerts: [PublishedDrift, TargetFailing]
      without: [yield, grant, revoke, push]
  - drop:    cm
  - expect:
      target: {cm: {rest: {session: S1, address: "http://jm-1:8082"}}}
      without: [yield]
  - advance: 70s
  - expect:
      target: {cm: {rest: {session: S1, address: "http://jm-1:8082"}}}
      alerts: []
      without: [yield, grant, revoke, push]
