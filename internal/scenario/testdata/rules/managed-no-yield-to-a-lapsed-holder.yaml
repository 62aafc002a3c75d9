name: managed-no-yield-to-a-lapsed-holder  # rule Fit
about: A leader fails, and the only other node beats again after its own lease has lapsed. Nobody has to stop for one that is not to be chosen.
policy: {election: managed, health: {failureThreshold: 1, staleAfter: 30m}}
steps:
  - join: {candidate: a, components: [x]}
  - join: {candidate: c, components: [x, z]}
  - health: {candidate: c, status: pass}
  - silent: c
  - advance: 30s
  - alive: c
  - advance: 1s
  - health: {candidate: a, status: fail, reason: disk full}
  - expect: {view: {x: {candidate: a, yield: none}}, alerts: [NoLeader]}
