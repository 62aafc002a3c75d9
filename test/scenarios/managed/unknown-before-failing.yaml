name: unknown-before-failing
source: ["apache/druid#20838", "flashbots/rollup-boost RFC 185"]
about: Of a failing candidate with a high priority and one that has not reported yet, the second is elected. Healthy is better than unknown, and unknown is better than failing.
policy: {election: managed}
steps:
  - pause:   {}
  - join:    {candidate: b-1, priority: 10}
  - health:  {candidate: b-1, status: pass}
  - health:  {candidate: b-1, status: fail, reason: execution engine does not answer}
  - health:  {candidate: b-1, status: fail, reason: execution engine does not answer}
  - health:  {candidate: b-1, status: fail, reason: execution engine does not answer}
  - join:    {candidate: b-2}
  - expect:
      view:    {builder: {phase: vacant}}
      without: [grant, yield]
  - resume:  {}
  - expect:
      view:    {builder: {phase: granted, candidate: b-2, yield: none}}
      without: [yield, revoke, hold]
  - confirm: {component: builder, session: S1, candidate: b-2, address: "http://b-2:8551"}
  - health:  {candidate: b-2, status: pass}
  - health:  {candidate: b-1, status: pass}
  - expect:
      view:    {builder: {phase: confirmed, candidate: b-2, yield: none}}
      target:  {cm: {builder: {address: "http://b-2:8551"}}}
      alerts:  []
      without: [yield, grant, revoke, hold]
