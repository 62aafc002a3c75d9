name: one-component-unowned
source: ["argoproj/argo-cd#29476", "kuberhealthy/kuberhealthy#1533"]
about: All candidates are healthy and one component has its leader, but the other is led by nobody. Health must not hide that, and a short gap is not yet alarming.
policy: {election: external, leaderlessAfter: 30s}
steps:
  - join:    {candidate: shard-0}
  - join:    {candidate: shard-1}
  - health:  {candidate: shard-0, status: pass}
  - health:  {candidate: shard-1, status: pass}
  - grant:   {component: cluster-9, candidate: shard-0, session: N1}
  - confirm: {component: cluster-9, session: N1, address: "shard-0:8082"}
  - grant:   {component: cluster-10, candidate: shard-1, session: T1}
  - confirm: {component: cluster-10, session: T1, address: "shard-1:8082"}
  - advance: 2m
  - revoke:  {component: cluster-10, session: T1, reason: lost}
  - advance: 20s
  - expect:
      view:    {cluster-9: {phase: confirmed}, cluster-10: {phase: vacant, intent: {session: T1}}}
      alerts:  []
      without: [yield, alert]
  - advance: 1h
  - expect:
      view:    {cluster-9: {phase: confirmed}, cluster-10: {phase: vacant}}
      target:  {cm: {cluster-9: {session: N1}, cluster-10: {session: T1}}}
      alerts:  [NoLeader]
      without: [yield, hold, push]
  - grant:   {component: cluster-10, candidate: shard-0, session: T2}
  - confirm: {component: cluster-10, session: T2, address: "shard-0:8082"}
  - expect:
      view:   {cluster-10: {phase: confirmed, candidate: shard-0, session: T2}}
      target: {cm: {cluster-10: {session: T2, address: "shard-0:8082"}}}
      alerts: []
