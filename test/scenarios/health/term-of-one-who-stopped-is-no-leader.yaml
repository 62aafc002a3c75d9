name: term-of-one-who-stopped-is-no-leader
source: ["kuberhealthy/kuberhealthy#1533", CURATOR-104]
about: Twice a term stays open though its holder does no work, first because it released and was never revoked,
  then because it left. After the time allowed that is an alert, as if there were no term at all.
policy: {election: external, leaderlessAfter: 30s}
steps:
  - join:    {candidate: p-1}
  - join:    {candidate: p-2}
  - grant:   {component: checks, candidate: p-1, session: S1}
  - confirm: {component: checks, session: S1, address: "p-1:8080"}
  - advance: 10m
  - release: {component: checks, session: S1, reason: shutdown}
  - expect:
      verdict: applied
      view:    {checks: {phase: confirmed, candidate: p-1, session: S1}}
      alerts:  []
      without: [yield, revoke]
  - advance: 25s
  - expect:
      alerts:  []
      without: [alert, revoke]
  - advance: 10s
  - expect:
      view:      {checks: {phase: confirmed, candidate: p-1, session: S1}}
      target:    {cm: {checks: {session: S1}}}
      decisions: [{alert: {name: NoLeader}}]
      alerts:    [NoLeader]
  - revoke:  {component: checks, session: S1, reason: expired}
  - grant:   {component: checks, candidate: p-2, session: S2}
  - confirm: {component: checks, session: S2, address: "p-2:8080"}
  - expect:
      target:    {cm: {checks: {session: S2}}}
      decisions: [{clear: {name: NoLeader}}]
      alerts:    []
  - advance: 10m
  - leave:   {candidate: p-2, reason: evicted}
  - advance: 25s
  - expect:
      alerts:  []
      without: [alert, revoke]
  - advance: 10s
  - expect:
      view:      {checks: {phase: confirmed, candidate: p-2, session: S2}}
      target:    {cm: {checks: {session: S2}}}
      decisions: [{alert: {name: NoLeader}}]
      alerts:    [NoLeader]
