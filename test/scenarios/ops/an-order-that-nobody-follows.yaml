name: an-order-that-nobody-follows  # rule YieldIgnored
source: ["apache/druid#20838"]
about: >
  The leader's hook does not work, so it still leads after an order to yield. An alert is raised. A new transfer
  replaces the order, and when that has expired, the order for health is back and can be replaced again.
  Ignored orders do not count for maxYields.
policy: {health: {maxYields: 1}}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - join:    {candidate: c}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: b, status: pass}
  - health:  {candidate: c, status: pass}
  - grant:   {component: overlord, candidate: a, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://a"}
  - health:  {candidate: a, status: fail, reason: disk full}
  - health:  {candidate: a, status: fail, reason: disk full}
  - health:  {candidate: a, status: fail, reason: disk full}
  - expect:  {decisions: [{yield: {session: S1, to: b}}]}
  - transfer: {component: overlord, to: c}
  - expect:  {verdict: invalid}
  - advance: 80s
  - expect:  {alerts: [LeaderUnhealthy, YieldIgnored], view: {overlord: {yield: {to: b}}}}
  - transfer: {component: overlord, to: c}
  - expect:
      verdict:   applied
      view:      {overlord: {yield: {to: c}}}
      decisions: [{yield: {session: S1, to: c}}, {clear: {name: YieldIgnored}}]
  - transfer: {component: overlord, to: b}
  - expect:  {verdict: invalid}
  - advance: 80s
  - expect:  {alerts: [LeaderUnhealthy, OrderDropped], view: {overlord: {yield: {to: b}}}}
  - advance: 80s
  - expect:  {alerts: [LeaderUnhealthy, OrderDropped, YieldIgnored]}
  - transfer: {component: overlord, to: b}
  - expect:
      view:      {overlord: {yield: {to: b}}}
      decisions: [{clear: {name: OrderDropped}}, {yield: {session: S1, to: b}}, {clear: {name: YieldIgnored}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: c, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://c"}
  - health:  {candidate: c, status: fail, reason: disk full}
  - health:  {candidate: c, status: fail, reason: disk full}
  - health:  {candidate: c, status: fail, reason: disk full}
  - expect:  {decisions: [{alert: {name: StandbyUnfit}}, {clear: {name: LeaderUnhealthy}}, {yield: {session: S2, to: b}}], alerts: [StandbyUnfit]}
