name: holder-never-releases
source: ["apache/druid#20838", "vitessio/vitess#8297"]
about: The leader is stuck and does not release after its yield, so nobody else is elected while it might still work. When its lease has run out, the peer gets the next term.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join:    {candidate: tablet-1}
  - join:    {candidate: tablet-2}
  - health:  {candidate: tablet-1, status: pass}
  - health:  {candidate: tablet-2, status: pass}
  - confirm: {component: primary, session: S1, candidate: tablet-1, address: "tablet-1:3306"}
  - health:  {candidate: tablet-1, status: fail, reason: process does not answer}
  - health:  {candidate: tablet-1, status: fail, reason: process does not answer}
  - expect:
      view:    {primary: {phase: confirmed, candidate: tablet-1, yield: none}}
      without: [yield]
  - health:  {candidate: tablet-1, status: fail, reason: process does not answer}
  - advance: 10s
  - expect:
      view:      {primary: {phase: confirmed, candidate: tablet-1, yield: {to: tablet-2}}}
      target:    {cm: {primary: {address: "tablet-1:3306"}}}
      decisions: [{yield: {session: S1, to: tablet-2}}]
  - advance: 30s
  - expect:
      view:      {primary: {phase: granted, candidate: tablet-2, yield: none, intent: {candidate: tablet-1}}}
      target:    {cm: {primary: {address: "tablet-1:3306"}}}
      decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: tablet-2}}]
  - confirm: {component: primary, session: S2, candidate: tablet-2, address: "tablet-2:3306"}
  - expect:
      view:    {primary: {phase: confirmed, candidate: tablet-2, yield: none}}
      target:  {cm: {primary: {address: "tablet-2:3306"}}}
      alerts:  []
      without: [yield, grant, revoke, hold]
  - release: {component: primary, session: S1, reason: yielded}
  - expect:
      verdict: stale
      view:    {primary: {phase: confirmed, candidate: tablet-2, session: S2}}
      without: [yield, grant, revoke, push]
  - confirm: {component: primary, session: S1, candidate: tablet-1, address: "tablet-1:3307"}
  - expect:
      verdict: stale
      view:    {primary: {phase: confirmed, candidate: tablet-2, session: S2}}
      target:  {cm: {primary: {session: S2, address: "tablet-2:3306"}}}
      without: [yield, grant, revoke, push]
