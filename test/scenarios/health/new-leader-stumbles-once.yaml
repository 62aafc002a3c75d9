name: new-leader-stumbles-once
source: ["apache/druid#20838"]
about: The successor fails a single run after its grant and before it has confirmed. One failure in a running term is no reason to move on, and the old leader is not called back.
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
  - health:  {candidate: m-2, status: fail, reason: probe took 12s}
  - expect:
      view:    {overlord: {phase: granted, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S1}}}
      alerts:  []
      without: [yield, hold, alert]
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2}}}
      alerts:  []
      without: [yield, hold, alert]
