name: transfer-picks-the-best
source: ["apache/druid#6725"]
about: An operator wants the lead elsewhere and does not say where. The best fit candidate is asked for, not the failing one with the highest priority and not the excluded one.
policy: {election: external}
steps:
  - join:     {candidate: m-1}
  - join:     {candidate: m-2}
  - join:     {candidate: m-3, priority: 3}
  - join:     {candidate: m-4, priority: 9}
  - join:     {candidate: m-5, priority: 6}
  - health:   {candidate: m-1, status: pass}
  - health:   {candidate: m-2, status: pass}
  - health:   {candidate: m-3, status: pass}
  - health:   {candidate: m-4, status: fail, reason: disk full}
  - health:   {candidate: m-4, status: fail, reason: disk full}
  - health:   {candidate: m-4, status: fail, reason: disk full}
  - health:   {candidate: m-5, status: pass}
  - exclude:  {candidate: m-5, actor: lin, reason: being rebuilt}
  - grant:    {component: overlord, candidate: m-1, session: S1}
  - confirm:  {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      without: [yield]
  - transfer: {component: overlord, actor: lin, reason: drain m-1}
  - expect:
      verdict:   applied
      view:      {overlord: {phase: confirmed, candidate: m-1, yield: {to: m-3}}}
      decisions: [{yield: {session: S1, to: m-3}}]
