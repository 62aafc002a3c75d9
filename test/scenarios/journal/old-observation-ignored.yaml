name: old-observation-ignored
source: [FLINK-23478, KubernetesSharedInformerITCase.testWatchWithBlockHandler]
about: A slow watch still reports states from before our last write, the old entry and even an empty one. An
  observation older than the push is not drift.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - expect:
      target: {cm: {rest: {session: S2}}}
      without:     [yield]
  - watch:   {component: rest, target: cm, entry: null, revision: old}
  - expect:
      view:   {rest: {phase: confirmed, session: S2, intent: {session: S2}, anomalies: none}}
      without:     [push]
  - watch:   {component: rest, target: cm, entry: {session: S1, address: "http://jm-1:8081"}, revision: old}
  - expect:
      view:   {rest: {phase: confirmed, session: S2, intent: {session: S2}, anomalies: none}}
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      without:     [push]
