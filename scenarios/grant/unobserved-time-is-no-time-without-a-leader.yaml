name: unobserved-time-is-no-time-without-a-leader  # rule Interruption
source: [journald]
about: A lock is free before and after an interruption. It may have had a holder in between, so NoLeader counts from the end
  of the interruption.
steps:
  - grant:   {component: scheduler, candidate: a, session: S1, observed: 0s}
  - confirm: {component: scheduler, session: S1, address: a}
  - revoke:  {component: scheduler, session: S1, reason: released, observed: 0s}
  - advance: 10s
  - watch:   {observer: kubernetes, since: 5s}
  - advance: 10m
  - watch:   {observer: kubernetes, since: 10m5s, until: 0s}
  - advance: 20s
  - expect:  {alerts: []}
  - advance: 20s
  - expect:  {alerts: [NoLeader]}
