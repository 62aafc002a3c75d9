name: newcomer-ends-the-deadlock
source: ["apache/druid#20838", "ethereum-optimism/optimism#18697"]
about: Two nodes fail and one of them leads. A third, healthy node joins and gets the lead; the other failing one is never tried.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2, priority: 10}
  - health:  {candidate: m-1, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield]
  - join:    {candidate: m-3}
  - health:  {candidate: m-3, status: pass}
  - expect:
      view:   {overlord: {candidate: m-1, session: S1, yield: {to: m-3}}}
      alerts: [YieldBlocked]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-3, session: S3}
  - confirm: {component: overlord, session: S3, address: "http://m-3:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:   {overlord: {phase: confirmed, candidate: m-3, session: S3, yield: none}}
      target: {cm: {overlord: {session: S3, address: "http://m-3:8290"}}}
      alerts: []
