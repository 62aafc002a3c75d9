name: prefers-priority-then-join-order
source: ["apache/druid#20838"]
about: Among fit candidates the higher priority comes first, and among equals the one that joined earlier. A failing node with the highest priority of all is not considered.
policy: {election: external, health: {failureThreshold: 1}}
steps:
  - join:    {candidate: m-1, priority: 9}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3, priority: 5}
  - join:    {candidate: m-4, priority: 5}
  - join:    {candidate: m-5, priority: 8}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-4, status: pass}
  - health:  {candidate: m-3, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-5, status: fail, reason: disk full}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      without: [yield]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      decisions: [{yield: {session: S1, to: m-3}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-3, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-3:8290"}
  - health:  {candidate: m-3, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-3, yield: {to: m-4}}}
      decisions: [{yield: {session: S2, to: m-4}}]
