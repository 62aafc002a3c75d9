name: no-change-to-a-failing-one
source: ["apache/druid#14387"]
about: The leader does not get as far as confirming, and the only other node fails its checks. The leader keeps
  its term, with an alert, until the other one is well.
policy: {election: managed, confirmWithin: 60s}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - ready:   {component: overlord, session: S1, ready: false, reason: waiting for a worker}
  - advance: 70s
  - expect:
      view:      {overlord: {phase: granted, candidate: m-1, session: S1, intent: none}}
      target:    {cm: {overlord: absent}}
      decisions: [{grant: {candidate: m-1}}, {alert: {name: NoLeader}}, {alert: {name: GrantedUnconfirmed}}]
      alerts:    [GrantedUnconfirmed, NoLeader]
  - advance: 10m
  - expect:
      view:    {overlord: {phase: granted, candidate: m-1, session: S1}}
      alerts:  [GrantedUnconfirmed, NoLeader, StandbyUnfit]
      without: [yield, hold, revoke, grant, push]
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-2, intent: none}}
      decisions: [{clear: {name: StandbyUnfit}}, {revoke: {session: S1, reason: confirm-timeout}}, {grant: {candidate: m-2}}, {clear: {name: GrantedUnconfirmed}}]
      alerts:    [NoLeader]
