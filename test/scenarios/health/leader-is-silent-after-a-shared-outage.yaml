name: leader-is-silent-after-a-shared-outage
about: The leader has fallen silent while it failed, and the standby recovers.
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
  - silent:  a
  - advance: 2m
  - health:  {candidate: b, status: pass}
  - expect:  {view: {web: {yield: {to: b}}}}
