name: stands-after-recovery
source: ["apache/druid#20838", "apache/druid#17546"]
about: The leader passes again before it has acted on its yield. It may be stopping already, so the yield stands, and nothing is decided twice.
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
  - health:  {candidate: m-1, status: pass}
  - advance: 20s
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-2}}}
      without: [yield, hold]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2}}}
      alerts:  []
      without: [yield, hold]
