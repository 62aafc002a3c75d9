name: a-crash-loop-beside-an-observer
about: The observer sees each holding before the service reports it. The change of its name is no orderly end, so the failures add up.
policy: {election: external}
steps:
  - grant: {component: web, candidate: a, session: L1, observed: 0s}
  - grant: {component: web, candidate: a, session: S1}
  - advance: 2s
  - revoke: {component: web, session: S1, reason: failed}
  - advance: 20s
  - expect: {alerts: []}
  - grant: {component: web, candidate: a, session: L2, observed: 0s}
  - grant: {component: web, candidate: a, session: S2}
  - advance: 2s
  - revoke: {component: web, session: S2, reason: failed}
  - grant: {component: web, candidate: a, session: L3, observed: 0s}
  - grant: {component: web, candidate: a, session: S3}
  - revoke: {component: web, session: S3, reason: failed}
  - advance: 8s
  - expect: {alerts: [NoLeader]}
