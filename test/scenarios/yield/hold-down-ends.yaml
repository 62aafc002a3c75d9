name: hold-down-ends
source: ["apache/druid#20838"]
about: The node that yielded has passed again and its hold-down is long over. When its successor fails, it is asked for by its priority, ahead of a third healthy node.
policy: {election: external, health: {holdDown: 60s}}
steps:
  - join:    {candidate: m-1, priority: 10}
  - join:    {candidate: m-2, priority: 5}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      decisions: [{yield: {session: S1, to: m-2}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - health:  {candidate: m-1, status: pass}
  - advance: 5m
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-3, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, yield: none}}
      without: [yield, hold]
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-2, session: S2, yield: {to: m-1}}}
      decisions: [{yield: {session: S2, to: m-1}}]
