name: a-failed-transfer-never-strikes-later  # rule Withdrawal
about: >
  The leader's hook fails. One transfer expires, and a pause withdraws the next. A schedule outlasts the pause, and its
  transfer expires too. An order for health stays.
steps:
  - join:     {candidate: a}
  - join:     {candidate: b}
  - health:   {candidate: a, status: pass}
  - health:   {candidate: b, status: pass}
  - grant:    {component: db, candidate: a, session: S1}
  - confirm:  {component: db, session: S1, address: a}
  - transfer: {component: db, to: b}
  - advance:  60s
  - expect:   {view: {db: {yield: {to: b}}}, alerts: []}
  - advance:  20s
  - expect:   {view: {db: {candidate: a, yield: none}}, alerts: [OrderDropped]}
  - transfer: {component: db, to: b}
  - expect:   {view: {db: {yield: {to: b}}}, alerts: []}
  - schedule: {component: db, to: b, at: 10m}
  - pause:    {until: 1m}
  - expect:   {view: {db: {yield: none}}, alerts: [OrderDropped]}
  - advance:  2m
  - expect:   {view: {db: {yield: none}}}
  - advance:  8m10s
  - expect:   {view: {db: {yield: {to: b}}}}
  - advance:  80s
  - expect:   {view: {db: {yield: none}}, alerts: [OrderDropped]}
  - health:   {candidate: a, status: fail}
  - health:   {candidate: a, status: fail}
  - health:   {candidate: a, status: fail}
  - pause:    {until: 1m}
  - advance:  10m
  - expect:   {view: {db: {yield: {to: b}}}, alerts: [LeaderUnhealthy, OrderDropped, YieldIgnored]}
