name: managed-forced-to-one-whose-last-run-failed  # rule Transfer
about: An operator forces the lead onto a node that has just failed a run. Its term is left alone until it has passed once.
policy: {election: managed}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - confirm: {component: overlord, session: S1, address: "http://m-1:80"}
  - transfer: {component: overlord, to: m-2, force: true}
  - release: {component: overlord, session: S1, reason: yielded}
  - expect:
      view:   {overlord: {phase: granted, candidate: m-2, yield: none}}
      alerts: []
