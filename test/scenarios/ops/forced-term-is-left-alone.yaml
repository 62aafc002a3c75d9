name: forced-term-is-left-alone
source: ["apache/druid#6725"]
about: An operator forces the lead onto a node that fails its checks. Its term is not ended for its health until
  it has passed once, and from then on it is judged like any other.
policy: {election: external, health: {failureThreshold: 3}}
steps:
  - join:     {candidate: m-1}
  - join:     {candidate: m-2}
  - health:   {candidate: m-1, status: pass}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - grant:    {component: overlord, candidate: m-1, session: S1}
  - confirm:  {component: overlord, session: S1, address: "http://m-1:8290"}
  - transfer: {component: overlord, to: m-9, force: true, reason: m-1 must be rebuilt}
  - expect:
      verdict: invalid
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield]
  - transfer: {component: overlord, to: m-2, force: true, reason: m-1 must be rebuilt}
  - expect:
      verdict:   applied
      view:      {overlord: {phase: confirmed, candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
  - revoke:   {component: overlord, session: S1, reason: yielded}
  - grant:    {component: overlord, candidate: m-2, session: S2}
  - confirm:  {component: overlord, session: S2, address: "http://m-2:8290"}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - advance:  5m
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2}}}
      alerts:  [LeaderUnhealthy]
      without: [yield, hold]
  - health:   {candidate: m-2, status: pass}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-2, yield: none}}
      without: [yield, hold]
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - expect:
      view:      {overlord: {candidate: m-2, session: S2, yield: {to: m-1}}}
      decisions: [{yield: {session: S2, to: m-1}}]
