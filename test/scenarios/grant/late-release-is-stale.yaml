name: late-release-is-stale
source: [kubernetes/kubernetes#124588]
about: A stopping process tries to let go, hangs for longer than its lease, and its release arrives when
  another one already leads. The late release must not end the new leader's term.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: operator, candidate: pod-1, session: S1}
  - confirm: {component: operator, session: S1, address: "https://pod-1:9443"}
  - advance: 20s
  - grant:   {component: operator, candidate: pod-2, session: S2}
  - confirm: {component: operator, session: S2, address: "https://pod-2:9443"}
  - expect:
      view:   {operator: {phase: confirmed, candidate: pod-2, session: S2, anomalies: [overlapping-terms]}}
      target: {cm: {operator: {session: S2}}}
      without:     [yield]
  - release: {component: operator, session: S1, reason: shutdown}
  - expect:
      verdict: stale
      view:    {operator: {phase: confirmed, candidate: pod-2, session: S2, intent: {session: S2}}}
      target:  {cm: {operator: {session: S2, address: "https://pod-2:9443"}}}
      without:      [push, grant, revoke]
