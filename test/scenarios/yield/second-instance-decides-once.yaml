name: second-instance-decides-once
source: ["apache/druid#20838"]
about: A second projector takes over right after the first one has decided. It does not decide the same thing again, and it decides the next thing alone.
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
  - projector: second
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-1, session: S1, yield: {to: m-2}}}
      without: [yield, hold, push]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-1, session: S2}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-1, session: S2, yield: {to: m-2}}}
      decisions: [{yield: {session: S2, to: m-2}}]
