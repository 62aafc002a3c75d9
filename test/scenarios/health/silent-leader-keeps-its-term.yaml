name: silent-leader-keeps-its-term
source: ["apache/druid#20838"]
about: The leader's agent goes silent while its session lives, and not knowing is not failing. There is an alert but no yield, and it ends when the agent is back.
policy: {election: external, health: {staleAfter: 90s}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      alerts:  []
      without: [yield]
  - silent:  m-1
  - advance: 30s
  - expect:
      alerts:  []
      without: [yield, hold, alert]
  - advance: 4m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      target:  {cm: {overlord: {session: S1}}}
      alerts:  [LeaderSilent]
      without: [yield, hold, push]
  - alive:   m-1
  - health:  {candidate: m-1, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      alerts:  []
      without: [yield, hold]
