name: transfer-to-a-named-candidate
source: ["apache/druid#6725"]
about: An operator names the node that should lead. It is fit, so it is asked for, although another one would come first by priority.
policy: {election: external}
steps:
  - join:     {candidate: m-1}
  - join:     {candidate: m-2, priority: 10}
  - join:     {candidate: m-3}
  - health:   {candidate: m-1, status: pass}
  - health:   {candidate: m-2, status: pass}
  - health:   {candidate: m-3, status: pass}
  - grant:    {component: overlord, candidate: m-1, session: S1}
  - confirm:  {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1}}
      without: [yield]
  - transfer: {component: overlord, to: m-3, actor: lin, reason: rack 1 goes down for an hour}
  - expect:
      verdict:   applied
      view:      {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-3}}}
      target:    {cm: {overlord: {session: S1}}}
      decisions: [{yield: {session: S1, to: m-3}}]
  - revoke:   {component: overlord, session: S1, reason: yielded}
  - grant:    {component: overlord, candidate: m-3, session: S2}
  - confirm:  {component: overlord, session: S2, address: "http://m-3:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-3, session: S2, yield: none}}
      target:  {cm: {overlord: {session: S2, address: "http://m-3:8290"}}}
      alerts:  []
      without: [yield, hold]
