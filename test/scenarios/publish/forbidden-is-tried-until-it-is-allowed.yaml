name: forbidden-is-tried-until-it-is-allowed
source: [kubernetes/client-go#762]
about: The account may not write the object. An alert begins at the first refusal, the write is tried again
  after growing waits, and the alerts end when it succeeds and stays.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - fail:    {target: cm, error: forbidden, times: 10}
  - grant:   {component: controller, candidate: pod-1, session: S1}
  - confirm: {component: controller, session: S1, address: "https://pod-1:9443"}
  - expect:
      view:   {controller: {phase: confirmed, session: S1}}
      target: {cm: {controller: absent}}
      decisions: [{alert: {name: TargetFailing}}]
      alerts: [TargetFailing]
  - advance: 70s
  - expect:
      target: {cm: {controller: absent}}
      alerts: [TargetFailing, PublishedDrift]
      without: [yield, revoke]
  - advance: 90s
  - expect:
      view:   {controller: {phase: confirmed, candidate: pod-1, session: S1}}
      target: {cm: {controller: {session: S1, address: "https://pod-1:9443"}}}
      decisions: [{clear: {name: TargetFailing}}]
  - advance: 70s
  - expect:
      alerts: []
      without: [yield, revoke, push]
