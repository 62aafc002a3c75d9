name: one-failed-run-makes-a-peer-unfit
source: ["hashicorp/consul#16107"]
about: The peer with the highest priority counts as healthy, but its last run failed. The lead goes past it to
  the next, and to nobody while each peer's last run failed.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2, priority: 10}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-2, status: fail, reason: mount is read-only}
  - health:  {candidate: m-3, status: fail, reason: mount is read-only}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield]
  - health:  {candidate: m-3, status: pass}
  - health:  {candidate: m-1, status: fail, reason: disk full} # rule SharedFault
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-3}}}
      alerts:  [YieldBlocked]
