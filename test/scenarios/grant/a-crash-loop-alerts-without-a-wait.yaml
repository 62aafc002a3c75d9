name: a-crash-loop-alerts-without-a-wait
about: The third failure is reported promptly, so the alert that it makes overdue does not wait for late reports.
policy: {election: external}
steps:
  - grant: {component: web, candidate: a, session: S1}
  - revoke: {component: web, session: S1, reason: failed}
  - advance: 20s
  - grant: {component: web, candidate: b, session: S2}
  - confirm: {component: web, session: S2, address: "b:80"}
  - revoke: {component: web, session: S2, reason: failed}
  - grant: {component: web, candidate: b, session: S3}
  - confirm: {component: web, session: S3, address: "b:80"}
  - advance: 20s
  - expect: {alerts: []}
  - revoke: {component: web, session: S3, reason: failed}
  - expect: {alerts: [NoLeader]}
