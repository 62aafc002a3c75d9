name: stale-peer-is-no-refuge
source: ["apache/druid#20838"]
about: The only peer was healthy, but nothing has been heard of it for a long time. The failing leader waits for a fresh word and moves when it comes.
policy: {election: external, health: {staleAfter: 90s}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - silent:  m-2
  - advance: 10m
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      alerts:  [StandbyUnfit, YieldBlocked]
      without: [yield]
  - alive:   m-2
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:   {overlord: {candidate: m-1, session: S1, yield: {to: m-2}}}
      alerts: [YieldBlocked]
