name: redelivered-events-change-nothing
source: [FLINK-28265, FLINK-11524]
about: Each event of a term change is delivered a second time, some at once and some much later. The second
  time nothing changes, even where the same words would mean something in the new term.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - redeliver: 1
  - expect:
      verdict: duplicate
      view:    {rest: {phase: confirmed, session: S1, intent: {session: S1}}}
      without:      [yield]
  - redeliver: 2
  - expect:
      verdict: duplicate
      view:    {rest: {phase: confirmed, session: S1, intent: {session: S1}}}
      without:      [push]
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - expect:
      view:   {rest: {phase: granted, session: S2, intent: {session: S1}}}
      without:     [push]
  - redeliver: 3
  - redeliver: 2
  - expect:
      view:   {rest: {phase: granted, candidate: jm-2, session: S2, intent: {session: S1}}}
      target: {cm: {rest: {session: S1}}}
      without:     [push]
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - advance: 10m
  - expect:
      target: {cm: {rest: {session: S2}}}
      without:     [yield]
  - redeliver: 4
  - redeliver: 5
  - expect:
      view:   {rest: {phase: confirmed, candidate: jm-2, session: S2, intent: {session: S2}}}
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      without:     [push]
