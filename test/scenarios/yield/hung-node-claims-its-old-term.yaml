name: hung-node-claims-its-old-term
source: ["patroni 3.1.0 release note", "patroni/patroni#3314"]
about: A leader that hung and was told to yield wakes after its successor has taken over. Its old grant, an older claim on the lock and the late end of its session change nothing for the successor.
policy: {election: external}
steps:
  - join:    {candidate: n-1}
  - join:    {candidate: n-2}
  - health:  {candidate: n-1, status: pass}
  - health:  {candidate: n-2, status: pass}
  - grant:   {component: primary, candidate: n-1, session: S1, lock: {kind: etcd, revision: 50}}
  - confirm: {component: primary, session: S1, address: "n-1:5432"}
  - health:  {candidate: n-1, status: fail, reason: no answer within 10s}
  - health:  {candidate: n-1, status: fail, reason: no answer within 10s}
  - health:  {candidate: n-1, status: fail, reason: no answer within 10s}
  - expect:
      view:      {primary: {candidate: n-1, session: S1, yield: {to: n-2}}}
      decisions: [{yield: {session: S1, to: n-2}}]
  - revoke:  {component: primary, session: S1, reason: expired}
  - grant:   {component: primary, candidate: n-2, session: S2, lock: {kind: etcd, revision: 80}}
  - confirm: {component: primary, session: S2, address: "n-2:5432"}
  - health:  {candidate: n-1, status: pass}
  - grant:   {component: primary, candidate: n-1, session: S1, lock: {kind: etcd, revision: 50}}
  - expect:
      verdict: stale
      view:    {primary: {phase: confirmed, candidate: n-2, session: S2, yield: none}}
      target:  {cm: {primary: {session: S2, address: "n-2:5432"}}}
      without: [yield, hold]
  - grant:   {component: primary, candidate: n-1, session: S0, lock: {kind: etcd, revision: 60}}
  - expect:
      verdict: stale
      view:    {primary: {phase: confirmed, candidate: n-2, session: S2, yield: none}}
      without: [yield, hold, push]
  - revoke:  {component: primary, session: S1, reason: expired}
  - expect:
      verdict: stale
      view:    {primary: {phase: confirmed, candidate: n-2, session: S2, yield: none}}
      target:  {cm: {primary: {session: S2}}}
      alerts:  []
      without: [yield, hold, push]
