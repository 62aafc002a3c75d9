name: replacement-chain
source:
  - ZooKeeperLeaderElectionTest.testZooKeeperReelectionWithReplacement
  - KubernetesLeaderElectorITCase.testMultipleKubernetesLeaderElectors
about: Leader after leader is killed and replaced by a process with a new address. There is one term at a
  time, and the published session always is the newest confirmed one.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - join:    {candidate: jm-1}
  - join:    {candidate: jm-2}
  - join:    {candidate: jm-3}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://10.8.0.1:8081"}
  - expect:
      target: {zk: {rest: {session: S1, address: "http://10.8.0.1:8081"}}}
      without:     [yield]
  - leave:   {candidate: jm-1, reason: killed}
  - revoke:  {component: rest, session: S1, reason: expired}
  - join:    {candidate: jm-1b}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - expect:
      view:   {rest: {phase: granted, candidate: jm-2, session: S2, intent: {session: S1}}}
      target: {zk: {rest: {session: S1}}}
      without:     [push]
  - confirm: {component: rest, session: S2, address: "http://10.8.0.2:8081"}
  - expect:
      target: {zk: {rest: {session: S2, address: "http://10.8.0.2:8081"}}}
      without:     [yield]
  - leave:   {candidate: jm-2, reason: killed}
  - revoke:  {component: rest, session: S2, reason: expired}
  - join:    {candidate: jm-2b}
  - grant:   {component: rest, candidate: jm-3, session: S3}
  - confirm: {component: rest, session: S3, address: "http://10.8.0.3:8081"}
  - expect:
      target: {zk: {rest: {session: S3, address: "http://10.8.0.3:8081"}}}
      without:     [yield]
  - leave:   {candidate: jm-3, reason: killed}
  - revoke:  {component: rest, session: S3, reason: expired}
  - grant:   {component: rest, candidate: jm-1b, session: S4}
  - confirm: {component: rest, session: S4, address: "http://10.8.0.4:8081"}
  - expect:
      view:   {rest: {phase: confirmed, candidate: jm-1b, session: S4, intent: {session: S4, candidate: jm-1b}}}
      target: {zk: {rest: {session: S4, address: "http://10.8.0.4:8081"}}}
