name: hold-down-waived-for-the-last-healthy
source: ["apache/druid#20838"]
about: The node that yielded a moment ago passes again while its successor fails for good and the third node fails too. It is the only healthy one, so its hold-down does not keep it out.
policy: {election: external, health: {holdDown: 10m}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: fail, reason: no network to the workers}
  - health:  {candidate: m-3, status: fail, reason: no network to the workers}
  - health:  {candidate: m-3, status: fail, reason: no network to the workers}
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
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-2, session: S2, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-2, session: S2, yield: {to: m-1}}}
      alerts:    []
      decisions: [{yield: {session: S2, to: m-1}}]
