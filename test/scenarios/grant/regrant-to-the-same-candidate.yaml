name: regrant-to-the-same-candidate
source: [FLINK-34007, FLINK-23240, hashicorp/consul#4902, dapr/dapr#8760]
about: One process wins leadership three times in its life, the last time without having noticed the loss.
  Each session must be confirmed anew, each confirmation is published, and one holder does not overlap with
  itself.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: placement, candidate: dapr-1, session: S1}
  - confirm: {component: placement, session: S1, address: "dapr-1:50005"}
  - revoke:  {component: placement, session: S1, reason: expired}
  - grant:   {component: placement, candidate: dapr-1, session: S2}
  - expect:
      view:   {placement: {phase: granted, candidate: dapr-1, session: S2, intent: {session: S1}}}
      target: {cm: {placement: {session: S1}}}
      without:     [yield]
  - confirm: {component: placement, session: S2, address: "dapr-1:50005"}
  - expect:
      view:   {placement: {phase: confirmed, session: S2, intent: {session: S2}}}
      target: {cm: {placement: {session: S2}}}
      without:     [yield]
  - grant:   {component: placement, candidate: dapr-1, session: S3}
  - expect:
      view:   {placement: {phase: granted, session: S3, intent: {session: S2}, anomalies: none}}
      without:     [push]
  - confirm: {component: placement, session: S3, address: "dapr-1:50005"}
  - expect:
      view:   {placement: {phase: confirmed, candidate: dapr-1, session: S3, intent: {session: S3}, anomalies: none}}
      target: {cm: {placement: {session: S3, address: "dapr-1:50005"}}}
