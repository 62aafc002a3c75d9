name: an-unhealthy-holder-loses-its-lock  # rule LockHandover
source: ["apache/druid#20838"]
about: A leader has a full disk, and its elector knows nothing of journald. journald takes its lock, at the third attempt. The
  electors choose the same leader again. Nobody leads during such a handover, so maxYields limits them here as well.
policy: {handover: lock, health: {maxYields: 1, failureThreshold: 1}}
targets: {lock: {lock: true, components: [overlord]}}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: b, status: pass}
  - write:   {target: lock, component: overlord, entry: {session: a/1, candidate: a}, holder: a}
  - grant:   {component: overlord, candidate: a, session: a/1}
  - confirm: {component: overlord, session: a/1, address: "http://a"}
  - fail:    {target: lock, error: unavailable, times: 2}
  - health:  {candidate: a, status: fail, reason: disk full}
  - advance: 10s
  - expect:  {decisions: [{yield: {session: a/1, to: b}}], target: {lock: {overlord: absent}}}
  - revoke:  {component: overlord, session: a/1}
  - write:   {target: lock, component: overlord, entry: {session: a/2, candidate: a}, holder: a}
  - grant:   {component: overlord, candidate: a, session: a/2}
  - advance: 1m
  - expect:  {view: {overlord: {candidate: a, yield: none}}, alerts: [YieldBlocked, GrantedUnconfirmed], without: [yield, push]}
