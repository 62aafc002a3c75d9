name: policy-change-counts-from-here
source: ["apache/druid#20838"]
about: An operator makes the group less patient while its leader has failed a few runs. The new threshold holds for what follows.
policy: {election: external, health: {failureThreshold: 6}}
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
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
  - policy:  {policy: {election: external, health: {failureThreshold: 5}}, actor: lin, reason: too slow last night}
  - expect:
      verdict: applied
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
