name: managed-dead-in-mid-yield-impatient  # rule NoLeader
about: The leader dies when it has been told to yield. Its lease runs for half a minute, and nobody is missed before it has run out.
policy: {election: managed, leaderlessAfter: 5s, lease: {duration: 30s, releaseWithin: 10s}}
steps:
  - join: {candidate: m-1}
  - join: {candidate: m-2}
  - health: {candidate: m-1, status: pass}
  - health: {candidate: m-2, status: pass}
  - confirm: {component: ov, session: S1, address: "http://m-1:8290"}
  - health: {candidate: m-1, status: fail, reason: disk full}
  - health: {candidate: m-1, status: fail, reason: disk full}
  - health: {candidate: m-1, status: fail, reason: disk full}
  - expect: {decisions: [{grant: {candidate: m-1}}, {yield: {session: S1, to: m-2}}]}
  - silent: m-1
  - advance: 23s
  - expect: {without: [revoke], alerts: [LeaderUnhealthy]}
  - advance: 10s
  - expect: {decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: m-2}}, {alert: {name: NoLeader}}], alerts: [LeaderUnhealthy, NoLeader]}
