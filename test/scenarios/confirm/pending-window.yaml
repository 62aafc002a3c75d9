name: pending-window
source: [FLINK-40114]
about: A stale entry is seen while the re-granted session has not confirmed. The old entry stays until the new
  confirmation replaces it.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, candidate: jm-1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      without:     [yield]
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-1, session: S2}
  - watch:   {component: rest, target: cm, entry: {session: S1, address: "http://jm-1:8081"}, revision: current}
  - expect:
      view:   {rest: {phase: granted, session: S2, intent: {session: S1}}}
      target: {cm: {rest: {session: S1}}}
      without:     [push]
  - confirm: {component: rest, session: S2, candidate: jm-1, address: "http://jm-1:8081"}
  - expect:
      verdict: applied
      view:    {rest: {phase: confirmed, session: S2, intent: {session: S2, candidate: jm-1}}}
      target:  {cm: {rest: {session: S2, address: "http://jm-1:8081"}}}
