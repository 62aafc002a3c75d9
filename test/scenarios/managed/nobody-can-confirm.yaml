name: nobody-can-confirm
source: ["apache/druid#14387", "hashicorp/vault#30480"]
about: A worker that nobody can reach keeps every candidate from finishing its start, so each is tried once and then one is kept. The component is never without a term, and it works when the worker is gone.
policy: {election: managed, confirmWithin: 60s}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - advance: 70s
  - expect:
      view:    {overlord: {phase: granted, candidate: m-2}}
      without: [yield, push]
  - advance: 20m
  - expect:
      view:    {overlord: {phase: granted, intent: none}}
      target:  {cm: {overlord: absent}}
      without: [yield, push]
  - confirm: {component: overlord, session: S1, address: "http://overlord.druid.svc:8290"}
  - expect:
      verdict: applied
      view:    {overlord: {phase: confirmed}}
      target:  {cm: {overlord: {address: "http://overlord.druid.svc:8290"}}}
      alerts:  []
      without: [yield, revoke, hold]
  - advance: 20m
  - expect:
      view:    {overlord: {phase: confirmed}}
      without: [yield, grant, revoke, hold]
