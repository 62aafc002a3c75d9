name: transfer-to-a-failing-candidate
source: ["apache/druid#20838", "apache/druid#6725"]
about: An operator asks for a hand-over to a node that fails its checks. That is refused, unless the operator insists.
policy: {election: external}
steps:
  - join:     {candidate: m-1}
  - join:     {candidate: m-2}
  - health:   {candidate: m-1, status: pass}
  - health:   {candidate: m-2, status: pass}
  - grant:    {component: overlord, candidate: m-1, session: S1}
  - confirm:  {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - health:   {candidate: m-2, status: fail, reason: disk full}
  - transfer: {component: overlord, to: m-2, actor: lin, reason: kernel upgrade of m-1}
  - expect:
      verdict: invalid
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      alerts:  []
      without: [yield, hold, alert]
  - transfer: {component: overlord, to: m-2, force: true, actor: lin, reason: "kernel upgrade of m-1, m-2 is good enough"}
  - expect:
      verdict:   applied
      view:      {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-2}}}
      target:    {cm: {overlord: {session: S1}}}
      decisions: [{yield: {session: S1, to: m-2}}]
