name: session-lost-at-the-threshold
source: ["apache/druid#20838"]
about: The leader meets its threshold and loses its session at the same moment. Whichever is recorded first, the lead moves once.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - grant:   {component: coordinator, candidate: m-1, session: C1}
  - confirm: {component: coordinator, session: C1, address: "http://m-1:8281"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - revoke:  {component: overlord, session: S1, reason: lost}
  - expect:
      view:    {overlord: {phase: vacant}, coordinator: {candidate: m-1, yield: none}}
      without: [yield, hold]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - revoke:  {component: coordinator, session: C1, reason: lost}
  - expect:
      view:      {overlord: {phase: vacant, yield: none}, coordinator: {phase: vacant}}
      decisions: [{yield: {session: C1, to: m-2}}]
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - grant:   {component: coordinator, candidate: m-2, session: C2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - confirm: {component: coordinator, session: C2, address: "http://m-2:8281"}
  - expect:
      view:
        overlord:    {phase: confirmed, candidate: m-2, session: S2, yield: none}
        coordinator: {phase: confirmed, candidate: m-2, session: C2, yield: none}
      target:  {cm: {overlord: {session: S2}, coordinator: {session: C2}}}
      alerts:  []
      without: [yield, hold, alert]
