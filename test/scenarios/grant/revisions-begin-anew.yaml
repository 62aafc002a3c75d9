name: revisions-begin-anew
source: [etcd-io/etcd#7177, sentry-kubernetes/charts#1605]
about: The lock's store has lost its newest state, so the new leader has a far lower revision than the last one. Its
  first report looks like a late one. The next one shows that it leads, since the old holder has stayed silent.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: controller, candidate: pod-1, session: S1, lock: {kind: lease, revision: 9000000}}
  - confirm: {component: controller, session: S1, address: "https://pod-1:9443"}
  - advance: 1m
  - grant:   {component: controller, candidate: pod-2, session: S2, lock: {kind: lease, revision: 5000}, late: 2s}
  - confirm: {component: controller, session: S2, candidate: pod-2, address: "https://pod-2:9443"}
  - expect:
      target: {cm: {controller: {session: S1}}}
  - advance: 15s
  - grant:   {component: controller, candidate: pod-2, session: S2, lock: {kind: lease, revision: 5000}}
  - expect:
      verdict: applied
      target:  {cm: {controller: {session: S2, address: "https://pod-2:9443"}}}
      alerts:  [OverlappingTerms]
