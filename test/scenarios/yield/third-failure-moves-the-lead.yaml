name: third-failure-moves-the-lead
source: ["apache/druid#20838"]
about: The third failing run in a row makes the leader yield to the healthy peer. What clients read never goes empty on the way.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-2}}}
      target:    {cm: {overlord: {session: S1, address: "http://m-1:8290"}}}
      decisions: [{yield: {session: S1, to: m-2}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - expect:
      view:    {overlord: {phase: vacant, intent: {session: S1}}}
      target:  {cm: {overlord: {session: S1, address: "http://m-1:8290"}}}
      without: [yield, hold, push]
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2, address: "http://m-2:8290"}}}
      alerts:  []
      without: [yield, hold]
