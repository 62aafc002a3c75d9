name: a-pause-hides-no-alert  # rule YieldBlocked
about: >
  The group is paused when its leader's disk fills, and there is no other candidate. The leader stays, and the alert
  is raised despite the pause. After the pause a candidate that joined meanwhile takes over.
policy: {election: external}
steps:
  - join:    {candidate: node-1}
  - health:  {candidate: node-1, status: pass}
  - grant:   {component: primary, candidate: node-1, session: S1}
  - confirm: {component: primary, session: S1, address: "node-1:5432"}
  - pause:   {reason: network maintenance}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - health:  {candidate: node-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:  {alerts: [YieldBlocked]}
  - join:    {candidate: node-2}
  - health:  {candidate: node-2, status: pass}
  - expect:
      view:    {primary: {yield: none}}
      without: [yield]
  - resume:  {reason: maintenance is over}
  - expect:
      view:   {primary: {yield: {to: node-2}}}
      alerts: [YieldBlocked]
