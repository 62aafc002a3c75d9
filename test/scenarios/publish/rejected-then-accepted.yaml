name: rejected-then-accepted
source: [kubernetes/client-go#762]
about: The API refuses a write as invalid until an administrator mends a rule. The old entry stays as long as
  it lasts, leadership is not touched, and the entry is updated without a restart.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: controller, candidate: pod-1, session: S1}
  - confirm: {component: controller, session: S1, address: "https://pod-1:9443"}
  - expect:
      target: {cm: {controller: {session: S1}}}
      without:     [yield]
  - fail:    {target: cm, error: invalid, times: 2}
  - confirm: {component: controller, session: S1, address: "https://pod-1:19443"}
  - expect:
      view:   {controller: {phase: confirmed, session: S1, intent: {address: "https://pod-1:19443"}}}
      target: {cm: {controller: {session: S1, address: "https://pod-1:9443"}}}
      without:     [yield, grant, revoke]
  - advance: 24h
  - expect:
      view:   {controller: {phase: confirmed, candidate: pod-1, session: S1}}
      target: {cm: {controller: {session: S1, address: "https://pod-1:19443"}}}
      without:     [yield, grant, revoke]
