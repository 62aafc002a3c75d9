name: sole-leader-stays-with-one-alert
source: ["apache/druid#20838"]
about: A failing leader with no peer stays where it is. The alert is raised once, not with each further failing run, and ends when the leader passes.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - health:  {candidate: m-1, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      alerts:  []
      without: [alert, hold]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      target:    {cm: {overlord: {session: S1}}}
      alerts:    [YieldBlocked]
      decisions: [{hold: {session: S1}}, {alert: {name: YieldBlocked}}]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 5m
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield, hold, alert, push]
  - health:  {candidate: m-1, status: pass}
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-1, session: S1}}
      alerts:    []
      decisions: [{clear: {name: YieldBlocked}}]
