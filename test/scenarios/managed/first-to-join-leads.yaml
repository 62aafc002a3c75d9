name: first-to-join-leads
source: ["apache/druid#20838"]
about: The first candidate is made leader as soon as it joins, before anything is known of its health. A later one with a higher priority waits.
policy: {election: managed}
steps:
  - join:    {candidate: m-1}
  - expect:
      verdict: applied
      view:    {overlord: {phase: granted, candidate: m-1, intent: none, yield: none}}
      target:  {cm: {overlord: absent}}
      without: [yield, revoke, hold, push]
  - health:  {candidate: m-1, status: pass}
  - confirm: {component: overlord, session: S1, candidate: m-1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, intent: {candidate: m-1, address: "http://m-1:8290"}}}
      target:  {cm: {overlord: {address: "http://m-1:8290"}}}
      alerts:  []
      without: [yield, hold]
  - join:    {candidate: m-2, priority: 10}
  - health:  {candidate: m-2, status: pass}
  - advance: 10m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      target:  {cm: {overlord: {address: "http://m-1:8290"}}}
      alerts:  []
      without: [yield, hold, grant, revoke, alert, push]
