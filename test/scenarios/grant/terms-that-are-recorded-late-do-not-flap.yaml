name: terms-that-are-recorded-late-do-not-flap  # rule ObservedTime
source: [journald]
about: After a restart an observer records the terms of the last hour at once. They count by their own times.
policy: {flapping: 1}
steps:
  - grant:   {component: scheduler, candidate: a, session: S1, observed: 1h}
  - confirm: {component: scheduler, session: S1, address: a}
  - revoke:  {component: scheduler, session: S1, reason: expired, observed: 10s}
  - grant:   {component: scheduler, candidate: b, session: S2, observed: 8s}
  - confirm: {component: scheduler, session: S2, address: b}
  - expect:  {alerts: [], decisions: []}
  - revoke:  {component: scheduler, session: S2, reason: released, observed: 0s}
  - grant:   {component: scheduler, candidate: a, session: S3, observed: 0s}
  - expect:  {alerts: [LeaderFlapping]}
