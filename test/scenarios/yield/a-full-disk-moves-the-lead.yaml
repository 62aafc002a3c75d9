name: a-full-disk-moves-the-lead  # rule HealthYield
source: ["apache/druid#20838"]
about: The leader is connected, but its disk is full. The third failing run has it told to yield to the candidate that is
  well, and nothing that clients read goes away before the new leader has confirmed.
steps:
  - join:    {candidate: druid-a}
  - join:    {candidate: druid-b}
  - health:  {candidate: druid-a, status: pass}
  - health:  {candidate: druid-b, status: pass}
  - grant:   {component: overlord, candidate: druid-a, session: s1}
  - confirm: {component: overlord, session: s1, address: "http://druid-a:8090"}
  - health:  {candidate: druid-a, status: fail, reason: disk full}
  - health:  {candidate: druid-a, status: fail, reason: disk full}
  - health:  {candidate: druid-a, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: druid-a, yield: {to: druid-b}}}
      decisions: [{yield: {session: s1, to: druid-b}}]
  - revoke:  {component: overlord, session: s1, reason: yielded}
  - expect:
      target: {cm: {overlord: {session: s1}}}
  - grant:   {component: overlord, candidate: druid-b, session: s2}
  - confirm: {component: overlord, session: s2, address: "http://druid-b:8090"}
  - expect:
      target: {cm: {overlord: {session: s2, address: "http://druid-b:8090"}}}
      alerts: []
