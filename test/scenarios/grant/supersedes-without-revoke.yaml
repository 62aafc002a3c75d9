name: supersedes-without-revoke
source:
  - DefaultLeaderElectionServiceTest.testHasLeadershipWithLeadershipLostButNoRevokeEventProcessed
  - kubernetes/kubernetes#23731
  - hashicorp/consul#18271
about: The old holder never says that it lost; the lock simply passes on. The newer grant closes the older
  term, the overlap is noted, and what the old holder still says is stale.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: controller, candidate: pod-1, session: S1, lock: {kind: lease, revision: 11}}
  - confirm: {component: controller, session: S1, address: "https://pod-1:9443"}
  - expect:
      target: {cm: {controller: {session: S1}}}
      without:     [yield]
  - grant:   {component: controller, candidate: pod-0, session: S2, lock: {kind: lease, revision: 19}}
  - expect:
      view:
        controller:
          phase: granted
          candidate: pod-0
          session: S2
          intent: {session: S1}
          anomalies: [overlapping-terms]
      target: {cm: {controller: {session: S1}}}
      without:     [push]
  - confirm: {component: controller, session: S1, candidate: pod-1, address: "https://pod-1:9444"}
  - expect:
      verdict: stale
      view:    {controller: {phase: granted, session: S2, intent: {session: S1, address: "https://pod-1:9443"}}}
      without:      [push]
  - revoke:  {component: controller, session: S1, reason: lost}
  - expect:
      verdict: stale
      view:    {controller: {phase: granted, candidate: pod-0, session: S2}}
      without:      [push]
  - confirm: {component: controller, session: S2, address: "https://pod-0:9443"}
  - expect:
      verdict: applied
      view:    {controller: {phase: confirmed, candidate: pod-0, session: S2}}
      target:  {cm: {controller: {session: S2, address: "https://pod-0:9443"}}}
