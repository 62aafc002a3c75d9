name: hold-down-waived-past-an-excluded-peer
source: ["apache/druid#20838"]
about: The node that has just yielded is well again when the next leader fails at once. The third node is well too,
  but excluded, so it does not count, and the lead goes back before the hold-down is over.
policy: {election: external, health: {holdDown: 10m}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - exclude: {candidate: m-3, reason: is being rebuilt}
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
  - advance: 1m
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, yield: none}}
      without: [yield, hold]
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: {to: m-1}}}
      target:    {cm: {overlord: {session: S2}}}
      decisions: [{yield: {session: S2, to: m-1}}]
      alerts:    []
