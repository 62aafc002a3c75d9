name: release-is-waited-for
source: ["vitessio/vitess#8297"]
about: This group gives a leader more time to stop than its lease lasts. It does not stop, and the next term
  begins only when that time and then the lease have run out.
policy: {election: managed, lease: {duration: 15s, releaseWithin: 40s}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1}}
      without: [yield]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {phase: confirmed, candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
  - advance: 50s
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: {to: m-2}}}
      target:  {cm: {overlord: {address: "http://m-1:8290"}}}
      alerts:  [LeaderUnhealthy]
      without: [yield, hold, revoke, grant]
  - advance: 10s
  - expect:
      view:      {overlord: {phase: granted, candidate: m-2, yield: none, intent: {candidate: m-1}}}
      target:    {cm: {overlord: {address: "http://m-1:8290"}}}
      decisions: [{revoke: {session: S1, reason: expired}}, {grant: {candidate: m-2}}]
