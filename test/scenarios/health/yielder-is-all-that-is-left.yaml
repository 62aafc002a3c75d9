name: yielder-is-all-that-is-left
source: ["apache/druid#20838"]
about: The leader yields, then its successor dies and leaves the group. The first node, still failing, is elected again because nobody else is there, and it is not told to go.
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
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      decisions: [{yield: {session: S1, to: m-2}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - revoke:  {component: overlord, session: S2, reason: lost}
  - leave:   {candidate: m-2, reason: host is gone}
  - expect:
      view:    {overlord: {phase: vacant, intent: {session: S2}}}
      target:  {cm: {overlord: {session: S2}}}
      without: [yield, hold]
  - grant:   {component: overlord, candidate: m-1, session: S3}
  - confirm: {component: overlord, session: S3, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S3, yield: none}}
      target:  {cm: {overlord: {session: S3, address: "http://m-1:8290"}}}
      alerts:  [YieldBlocked]
      without: [yield]
