name: renewals-open-no-term
source: [kubernetes/kubernetes#41956, fabric8io/kubernetes-client#4320]
about: The elector reports the same session again at each renewal. Such a grant is a duplicate; it opens no
  term and does not put the confirmed holder back to unconfirmed.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: controller, candidate: pod-1, session: S1, lock: {kind: lease, revision: 5}}
  - grant:   {component: controller, candidate: pod-1, session: S1, lock: {kind: lease, revision: 6}}
  - expect:
      verdict: duplicate
      view:    {controller: {phase: granted, candidate: pod-1, session: S1}}
      without:      [push]
  - confirm: {component: controller, session: S1, address: "https://pod-1:9443"}
  - expect:
      target: {cm: {controller: {session: S1}}}
      without:     [yield]
  - grant:   {component: controller, candidate: pod-1, session: S1, lock: {kind: lease, revision: 7}}
  - expect:
      verdict: duplicate
      view:    {controller: {phase: confirmed, candidate: pod-1, session: S1, intent: {session: S1}, anomalies: none}}
      target:  {cm: {controller: {session: S1}}}
      without:      [push]
  - grant:   {component: controller, candidate: pod-2, session: S2, lock: {kind: lease, revision: 9}}
  - expect:
      view:   {controller: {phase: granted, candidate: pod-2, session: S2, intent: {session: S1}}}
      without:     [push]
