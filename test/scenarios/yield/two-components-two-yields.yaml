name: two-components-two-yields
source: ["apache/druid#20838"]
about: One node leads both components when its disk fills up. Each component gets its own yield and its own new term.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: coordinator, candidate: m-1, session: C1}
  - confirm: {component: coordinator, session: C1, address: "http://m-1:8281"}
  - grant:   {component: overlord, candidate: m-1, session: O1}
  - confirm: {component: overlord, session: O1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {coordinator: {yield: none}, overlord: {yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:
        coordinator: {phase: confirmed, candidate: m-1, session: C1, yield: {to: m-2}}
        overlord:    {phase: confirmed, candidate: m-1, session: O1, yield: {to: m-2}}
      target: {cm: {coordinator: {session: C1}, overlord: {session: O1}}}
  - revoke:  {component: coordinator, session: C1, reason: yielded}
  - grant:   {component: coordinator, candidate: m-2, session: C2}
  - confirm: {component: coordinator, session: C2, address: "http://m-2:8281"}
  - expect:
      view:
        coordinator: {phase: confirmed, candidate: m-2, session: C2, yield: none}
        overlord:    {phase: confirmed, candidate: m-1, session: O1, yield: {to: m-2}}
      target: {cm: {coordinator: {session: C2}, overlord: {session: O1}}}
  - revoke:  {component: overlord, session: O1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: O2}
  - confirm: {component: overlord, session: O2, address: "http://m-2:8290"}
  - expect:
      view:   {coordinator: {candidate: m-2, session: C2}, overlord: {phase: confirmed, candidate: m-2, session: O2, yield: none}}
      target: {cm: {coordinator: {session: C2}, overlord: {session: O2}}}
      alerts: []
