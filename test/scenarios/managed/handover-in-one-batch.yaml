name: handover-in-one-batch
source: ["apache/druid#20838", "patroni/patroni#542"]
about: The failing leader is told to yield, stops its work and releases. Only then, and in the same breath, the healthy peer gets the next term, although the releasing node has the higher priority.
policy: {election: managed}
steps:
  - join:    {candidate: m-1, priority: 10}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - confirm: {component: overlord, session: S1, candidate: m-1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1}}
      without: [yield]
  - health:  {candidate: m-1, status: fail, reason: data directory is gone}
  - health:  {candidate: m-1, status: fail, reason: data directory is gone}
  - health:  {candidate: m-1, status: fail, reason: data directory is gone}
  - advance: 2s
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-1, yield: {to: m-2}}}
      target:    {cm: {overlord: {address: "http://m-1:8290"}}}
      decisions: [{yield: {session: S1, to: m-2}}]
  - release: {component: overlord, session: S1, reason: yielded}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-2, yield: none, intent: {candidate: m-1}}}
      target:    {cm: {overlord: {address: "http://m-1:8290"}}}
      decisions: [{revoke: {session: S1}}, {grant: {candidate: m-2}}]
  - confirm: {component: overlord, session: S2, candidate: m-2, address: "http://m-2:8290"}
  - health:  {candidate: m-1, status: fail, reason: data directory is gone}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, yield: none}}
      target:  {cm: {overlord: {address: "http://m-2:8290"}}}
      alerts:  []
      without: [yield, grant, revoke, hold]
