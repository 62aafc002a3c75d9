name: stale-withdraw-after-newer-confirm
source: [KAFKA-6082]
about: The old leader's failure path takes down "its" entry when a new leader has already published. The
  withdrawal names an older session than the entry's, so the entry stays.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - grant:    {component: controller, candidate: broker-1, session: S1}
  - confirm:  {component: controller, session: S1, address: "broker-1:9092"}
  - revoke:   {component: controller, session: S1, reason: expired}
  - grant:    {component: controller, candidate: broker-2, session: S2}
  - confirm:  {component: controller, session: S2, address: "broker-2:9092"}
  - expect:
      target: {zk: {controller: {session: S2}}}
      without:     [yield]
  - withdraw: {component: controller, session: S1, reason: resigned}
  - expect:
      verdict: stale
      view:    {controller: {phase: confirmed, candidate: broker-2, session: S2, intent: {session: S2}}}
      target:  {zk: {controller: {session: S2, address: "broker-2:9092"}}}
      without:      [push]
  - revoke:   {component: controller, session: S2, reason: lost}
  - withdraw: {component: controller, session: S1, reason: resigned}
  - expect:
      verdict: stale
      view:    {controller: {phase: vacant, intent: {session: S2}}}
      target:  {zk: {controller: {session: S2}}}
      without:      [push]
