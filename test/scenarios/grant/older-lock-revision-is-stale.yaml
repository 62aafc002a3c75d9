name: older-lock-revision-is-stale
source: [kubernetes/kubernetes#67651, CURATOR-653]
about: A grant that was won earlier reaches the journal after the one that followed it. Its lock revision is
  lower, so it opens nothing, and its holder's confirmation publishes nothing.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: controller, candidate: pod-2, session: S2, lock: {kind: lease, revision: 40}}
  - confirm: {component: controller, session: S2, address: "https://pod-2:9443"}
  - expect:
      target: {cm: {controller: {session: S2}}}
      without:     [yield]
  - grant:   {component: controller, candidate: pod-1, session: S1, lock: {kind: lease, revision: 31}}
  - expect:
      verdict: stale
      view:    {controller: {phase: confirmed, candidate: pod-2, session: S2, intent: {session: S2}}}
      without:      [push]
  - confirm: {component: controller, session: S1, candidate: pod-1, address: "https://pod-1:9443"}
  - expect:
      view:   {controller: {phase: confirmed, candidate: pod-2, session: S2, intent: {session: S2}}}
      target: {cm: {controller: {session: S2, address: "https://pod-2:9443"}}}
      without:     [push]
