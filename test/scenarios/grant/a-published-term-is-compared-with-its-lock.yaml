name: a-published-term-is-compared-with-its-lock  # rule LockComparison
source: [journald]
about: A service publishes its own terms. Its lock goes to another process, which publishes nothing for a while.
steps:
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - watch:   {component: web, observer: kubernetes, entry: {session: L1, candidate: a_c0ffee, address: ""}}
  - advance: 10m
  - watch:   {component: web, observer: kubernetes, entry: {session: L2, candidate: b_f00d, address: ""}}
  - advance: 50s
  - expect:  {alerts: []}
  - advance: 20s
  - expect:  {alerts: [PublishedDrift], view: {web: {candidate: a}}}
  - revoke:  {component: web, session: S1, reason: lost}
  - grant:   {component: web, candidate: b, session: S2}
  - confirm: {component: web, session: S2, address: "http://b"}
  - advance: 2m
  - expect:  {alerts: []}
