name: overtaken-releases-are-no-crash-loop
about: Each successor reports before the old leader, which has stepped down in order after 15 s. No term has failed.
policy: {election: external, flapping: 20}
steps:
  - grant: {component: web, candidate: b, session: S1, follows: "*"}
  - confirm: {component: web, session: S1, address: "b:80"}
  - advance: 15s
  - grant: {component: web, candidate: a, session: S2, follows: "*"}
  - confirm: {component: web, session: S2, address: "a:80"}
  - revoke: {component: web, session: S1, reason: released}
  - advance: 15s
  - grant: {component: web, candidate: b, session: S3, follows: "*"}
  - confirm: {component: web, session: S3, address: "b:80"}
  - revoke: {component: web, session: S2, reason: released}
  - advance: 15s
  - grant: {component: web, candidate: a, session: S4, follows: "*"}
  - confirm: {component: web, session: S4, address: "a:80"}
  - revoke: {component: web, session: S3, reason: released}
  - advance: 15s
  - grant: {component: web, candidate: b, session: S5, follows: "*"}
  - confirm: {component: web, session: S5, address: "b:80"}
  - revoke: {component: web, session: S4, reason: released}
  - advance: 15s
  - grant: {component: web, candidate: a, session: S6, follows: "*"}
  - confirm: {component: web, session: S6, address: "a:80"}
  - revoke: {component: web, session: S5, reason: released}
  - advance: 15s
  - grant: {component: web, candidate: b, session: S7, follows: "*"}
  - confirm: {component: web, session: S7, address: "b:80"}
  - revoke: {component: web, session: S6, reason: released}
  - advance: 15s
  - expect: {alerts: [], without: [alert]}
