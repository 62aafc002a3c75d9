name: two-checks-are-counted-apart
source: ["apache/druid#20838"]
about: A node runs two checks, and failures of one are not failures of the other. Three in a row of one check
  make the node fail whatever the other says, and it is well again only when both pass.
policy: {election: external, health: {failureThreshold: 3}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, check: disk, status: pass}
  - health:  {candidate: m-1, check: store, status: pass}
  - health:  {candidate: m-2, check: disk, status: pass}
  - health:  {candidate: m-2, check: store, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, check: disk, status: fail, reason: slow}
  - health:  {candidate: m-1, check: store, status: fail, reason: no answer}
  - health:  {candidate: m-1, check: disk, status: fail, reason: slow}
  - health:  {candidate: m-1, check: store, status: fail, reason: no answer}
  - health:  {candidate: m-1, check: disk, status: pass}
  - health:  {candidate: m-2, check: store, status: fail, reason: no answer}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      alerts:  []
      without: [yield, hold]
  - health:  {candidate: m-1, check: store, status: fail, reason: no answer}
  - health:  {candidate: m-1, check: disk, status: pass}
  - health:  {candidate: m-2, check: disk, status: pass}
  - advance: 30s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield]
  - health:  {candidate: m-2, check: store, status: pass}
  - health:  {candidate: m-1, check: store, status: fail, reason: no answer} # rule SharedFault
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-2}}}
      alerts:  [YieldBlocked]
