name: backend-outage-moves-nobody
source: ["patroni/patroni#3572"]
about: The target's store answers with errors for a while. That is no word about the leader, who keeps its term, and the entry appears when the store is back.
policy: {election: managed}
steps:
  - join:    {candidate: pg-1}
  - join:    {candidate: pg-2}
  - health:  {candidate: pg-1, status: pass}
  - health:  {candidate: pg-2, status: pass}
  - fail:    {target: cm, error: unavailable, times: 4}
  - confirm: {component: primary, session: S1, candidate: pg-1, address: "pg-1:5432"}
  - expect:
      view:    {primary: {phase: confirmed, candidate: pg-1, yield: none}}
      target:  {cm: {primary: absent}}
      without: [yield, hold, revoke]
  - advance: 10m
  - expect:
      view:    {primary: {phase: confirmed, candidate: pg-1, yield: none}}
      target:  {cm: {primary: {address: "pg-1:5432"}}}
      alerts:  []
      without: [yield, hold, grant, revoke]
