name: two-failures-change-nothing
source: ["apache/druid#20838"]
about: Two failing runs of three are not enough. The leader keeps its term and nobody is alarmed.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1}}
      without: [yield]
  - health:  {candidate: m-1, status: fail, reason: "no space left on /var"}
  - health:  {candidate: m-1, status: fail, reason: "no space left on /var"}
  - expect:
      verdict: applied
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      alerts:  []
      without: [yield, hold, alert, push]
