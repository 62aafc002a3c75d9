name: leader-reports-only-changes
about: A failing leader does not repeat its reports. It yields when it has had staleAfter to report a recovery.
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
  - advance: 89s
  - expect:  {without: [yield]}
  - advance: 1s
  - expect:  {view: {web: {yield: {to: b}}}}
