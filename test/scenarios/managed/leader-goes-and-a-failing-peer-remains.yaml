name: leader-goes-and-a-failing-peer-remains
source: ["apache/druid#20838"]
about: The leader is taken out of service, and the only node left fails its checks. It is elected, because a failing leader is better than none.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - confirm: {component: overlord, session: S1, candidate: m-1, address: "http://m-1:8290"}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1}}
      alerts:  []
      without: [yield, hold, revoke]
  - leave:   {candidate: m-1, reason: host is retired}
  - silent:  m-1
  - advance: 40s
  - expect:
      view:    {overlord: {phase: granted, candidate: m-2, intent: {candidate: m-1}}}
      target:  {cm: {overlord: {address: "http://m-1:8290"}}}
      without: [yield]
  - confirm: {component: overlord, session: S2, candidate: m-2, address: "http://m-2:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2}}
      target:  {cm: {overlord: {address: "http://m-2:8290"}}}
      without: [yield]
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2}}
      alerts:  []
      without: [yield, grant, revoke]
