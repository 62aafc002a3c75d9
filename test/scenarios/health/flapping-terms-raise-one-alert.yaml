name: flapping-terms-raise-one-alert
source: ["ClickHouse/ClickHouse#121252", "apache/pulsar#10522"]
about: Two members take the lead from each other again and again. Five terms within the window are tolerated, the sixth raises the alert, the seventh does not raise it again.
policy: {election: external, health: {window: 10m}}
steps:
  - join:    {candidate: keeper-1}
  - join:    {candidate: keeper-2}
  - health:  {candidate: keeper-1, status: pass}
  - health:  {candidate: keeper-2, status: pass}
  - grant:   {component: keeper, candidate: keeper-1, session: T1}
  - revoke:  {component: keeper, session: T1, reason: lost}
  - grant:   {component: keeper, candidate: keeper-2, session: T2}
  - revoke:  {component: keeper, session: T2, reason: lost}
  - grant:   {component: keeper, candidate: keeper-1, session: T3}
  - revoke:  {component: keeper, session: T3, reason: lost}
  - grant:   {component: keeper, candidate: keeper-2, session: T4}
  - revoke:  {component: keeper, session: T4, reason: lost}
  - grant:   {component: keeper, candidate: keeper-1, session: T5}
  - confirm: {component: keeper, session: T5, address: "keeper-1:9181"}
  - expect:
      view:    {keeper: {phase: confirmed, candidate: keeper-1, session: T5}}
      alerts:  []
      without: [yield, alert]
  - advance: 2m
  - revoke:  {component: keeper, session: T5, reason: lost}
  - grant:   {component: keeper, candidate: keeper-2, session: T6}
  - expect:
      view:      {keeper: {phase: granted, candidate: keeper-2, session: T6, anomalies: [flapping]}}
      target:    {cm: {keeper: {session: T5}}}
      alerts:    [LeaderFlapping]
      decisions: [{alert: {name: LeaderFlapping}}]
  - revoke:  {component: keeper, session: T6, reason: lost}
  - grant:   {component: keeper, candidate: keeper-1, session: T7}
  - confirm: {component: keeper, session: T7, address: "keeper-1:9181"}
  - expect:
      view:    {keeper: {phase: confirmed, candidate: keeper-1, session: T7}}
      target:  {cm: {keeper: {session: T7}}}
      alerts:  [LeaderFlapping]
      without: [yield, alert]
