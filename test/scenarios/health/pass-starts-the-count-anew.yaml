name: pass-starts-the-count-anew
source: ["apache/druid#20838"]
about: Only failures in a row count. One pass between them starts the count again.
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
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
