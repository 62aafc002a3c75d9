name: healthy-latecomer-is-elected
source: ["apache/druid#20838"]
about: The candidate that joined first fails its checks before anybody is elected, and a healthy one joins after it. The healthy one leads.
policy: {election: managed}
steps:
  - pause:   {}
  - join:    {candidate: m-1, priority: 5}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - join:    {candidate: m-2}
  - health:  {candidate: m-2, status: pass}
  - advance: 10m
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:    {overlord: {phase: vacant}}
      target:  {cm: {overlord: absent}}
      without: [grant, yield, revoke, push]
  - resume:  {}
  - expect:
      view:    {overlord: {phase: granted, candidate: m-2, yield: none}}
      without: [yield, revoke, hold]
  - confirm: {component: overlord, session: S1, candidate: m-2, address: "http://m-2:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2}}
      target:  {cm: {overlord: {address: "http://m-2:8290"}}}
      alerts:  [StandbyUnfit]
      without: [yield, hold]
