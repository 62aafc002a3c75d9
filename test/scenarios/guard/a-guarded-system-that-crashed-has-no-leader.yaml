name: a-guarded-system-that-crashed-has-no-leader  # rule SystemStopped
about: The only JobManager is killed. Its entry stands there still, but its lock runs out. The term ends, and the alert says
  that nobody leads, until the next process publishes itself.
policy: {authority: backend}
steps:
  - write:   {target: cm, component: restserver, entry: {session: S1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - silent:  jm-1
  - advance: 1m
  - expect:
      view:      {restserver: {phase: vacant}}
      decisions: [{revoke: {session: S1, reason: lost}}, {alert: {name: NoLeader}}]
  - write:   {target: cm, component: restserver, entry: {session: S2, address: "http://jm-1:8081"}, by: jm-1b, holder: jm-1b}
  - expect:
      view:   {restserver: {phase: confirmed, session: S2}}
      alerts: []
      without: [push]
