name: leader-fails-after-a-shared-outage
about: The leader fails again after the recovery of the standby, so the fault is its own.
policy: {election: external}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: b, status: pass}
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - health:  {candidate: b, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - health:  {candidate: a, status: fail}
  - advance: 20s
  - health:  {candidate: b, status: pass}
  - expect:  {without: [yield]}
  - health:  {candidate: a, status: fail}
  - expect:  {view: {web: {yield: {to: b}}}}
