name: goes-on-while-paused
source: [apache/helix#1442]
about: An operator has paused the group. Decisions wait, but what is confirmed is still published, and a
  damaged entry is still repaired.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - pause:   {actor: noor, reason: network maintenance}
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - expect:
      view:   {rest: {phase: confirmed, session: S2}}
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      without:     [yield]
  - write:   {target: cm, component: rest, entry: null, by: a maintenance script}
  - expect:
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      without:     [yield, grant, revoke]
  - resume:  {actor: noor, reason: done}
  - expect:
      view:   {rest: {phase: confirmed, session: S2}}
      target: {cm: {rest: {session: S2}}}
      without:     [push, yield]
