name: overtaken-losses-are-a-crash-loop
about: Each old leader reports a loss just after its successor's grant. The page comes with the grant that completes the loop.
policy: {election: external, flapping: 20}
steps:
  - grant: {component: web, candidate: b, session: S1, follows: "*"}
  - confirm: {component: web, session: S1, address: "b:80"}
  - advance: 15s
  - grant: {component: web, candidate: a, session: S2, follows: "*"}
  - confirm: {component: web, session: S2, address: "a:80"}
  - revoke: {component: web, session: S1, reason: lost}
  - advance: 15s
  - grant: {component: web, candidate: b, session: S3, follows: "*"}
  - confirm: {component: web, session: S3, address: "b:80"}
  - revoke: {component: web, session: S2, reason: lost}
  - advance: 15s
  - grant: {component: web, candidate: a, session: S4, follows: "*"}
  - confirm: {component: web, session: S4, address: "a:80"}
  - revoke: {component: web, session: S3, reason: lost}
  - advance: 15s
  - grant: {component: web, candidate: b, session: S5, follows: "*"}
  - confirm: {component: web, session: S5, address: "b:80"}
  - revoke: {component: web, session: S4, reason: lost}
  - advance: 15s
  - grant: {component: web, candidate: a, session: S6, follows: "*"}
  - confirm: {component: web, session: S6, address: "a:80"}
  - revoke: {component: web, session: S5, reason: lost}
  - expect: {alerts: []}
  - advance: 15s
  - grant: {component: web, candidate: b, session: S7, follows: "*"}
  - confirm: {component: web, session: S7, address: "b:80"}
  - revoke: {component: web, session: S6, reason: lost}
  - expect: {alerts: [NoLeader]}
