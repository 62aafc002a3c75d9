name: old-yielder-elected-over-a-healthy-peer
source: ["apache/druid#20838"]
about: The successor dies, and the election picks the node that had yielded, still failing, although a healthy third one waits. It is told to yield at its grant.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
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
  - revoke:  {component: overlord, session: S2, reason: lost}
  - leave:   {candidate: m-2}
  - expect:
      view:    {overlord: {phase: vacant}}
      without: [yield, hold, alert]
  - grant:   {component: overlord, candidate: m-1, session: S3}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-1, session: S3, yield: {to: m-3}}}
      target:    {cm: {overlord: {session: S2}}}
      decisions: [{yield: {session: S3, to: m-3}}]
  - revoke:  {component: overlord, session: S3, reason: yielded}
  - grant:   {component: overlord, candidate: m-3, session: S4}
  - confirm: {component: overlord, session: S4, address: "http://m-3:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-3, session: S4, yield: none}}
      target:  {cm: {overlord: {session: S4, address: "http://m-3:8290"}}}
      alerts:  []
      without: [yield, hold]
