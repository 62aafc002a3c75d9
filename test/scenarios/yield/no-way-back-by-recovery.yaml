name: no-way-back-by-recovery
source: ["apache/druid#20838", "tarantool/cartridge#2234"]
about: The node that yielded is healthy again and has the higher priority. That gives it no claim while its successor is well, neither at once nor after its hold-down.
policy: {election: external}
steps:
  - join:    {candidate: m-1, priority: 10}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      decisions: [{yield: {session: S1, to: m-2}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - health:  {candidate: m-1, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      without: [yield, hold, alert]
  - advance: 5m
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: fail, reason: probe took 12s}
  - health:  {candidate: m-2, status: pass}
  - advance: 30m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2}}}
      alerts:  []
      without: [yield, hold, alert, push]
