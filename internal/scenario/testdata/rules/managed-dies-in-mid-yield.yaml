name: managed-dies-in-mid-yield  # rule LeaseExpiry
about: The leader is told to yield and dies five seconds later. Its lease lapses fifteen seconds after it was last heard, and the successor gets the term then.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join: {candidate: m-1}
  - join: {candidate: m-2}
  - health: {candidate: m-1, status: pass}
  - health: {candidate: m-2, status: pass}
  - confirm: {component: ov, session: S1, address: "http://m-1:8290"}
  - transfer: {component: ov, to: m-2}
  - advance: 5s
  - expect: {decisions: [{grant: {candidate: m-1}}, {yield: {session: S1, to: m-2}}], alerts: []}
  - silent: m-1
  - advance: 12s
  - expect: {decisions: [], alerts: []}
  - advance: 8s
  - expect: {decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: m-2}}], alerts: []}
