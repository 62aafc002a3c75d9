name: restarted-leader-waits-out-its-lease
source: [KAFKA-7235]
about: The only node is restarted while it leads and joins as a new incarnation. The term was the old one's, whose
  lease nobody renews any more, so it runs out and the new incarnation gets a term of its own.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join:    {candidate: m-1, incarnation: "1"}
  - health:  {candidate: m-1, status: pass}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - advance: 10m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1}}
      without: [yield, revoke]
  - join:    {candidate: m-1, incarnation: "2"}
  - health:  {candidate: m-1, incarnation: "2", status: pass}
  - advance: 10s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1}}
      target:  {cm: {overlord: {session: S1}}}
      without: [yield, revoke, grant]
  - advance: 10s
  - expect:
      view:      {overlord: {phase: granted, candidate: m-1, intent: {session: S1}}}
      target:    {cm: {overlord: {session: S1}}}
      decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: m-1}}]
      alerts:    []
  - confirm: {component: overlord, session: S2, address: "http://m-1:8290"}
  - advance: 10m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S2}}
      target:  {cm: {overlord: {session: S2}}}
      alerts:  []
      without: [yield, revoke, grant]
