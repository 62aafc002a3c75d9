name: unobserved-time-is-no-time-without-a-leader  # rule Interruption
source: [journald]
about: A lock is free before and after an interruption. The page for the blind observer lasts until the service has had
  its time to return, and NoLeader takes over.
steps:
  - grant:   {component: scheduler, candidate: a, session: S1, observed: 0s}
  - confirm: {component: scheduler, session: S1, address: a}
  - revoke:  {component: scheduler, session: S1, reason: released, observed: 0s}
  - advance: 10s
  - watch:   {observer: kubernetes, since: 5s}
  - advance: 10m
  - watch:   {observer: kubernetes, since: 10m5s, until: 0s}
  - advance: 20s
  - expect:  {alerts: [LeaderUnknown]}
  - advance: 20s
  - expect:  {alerts: [NoLeader]}
