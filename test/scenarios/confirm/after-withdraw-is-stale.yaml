name: after-withdraw-is-stale
source: [FLINK-40114]
about: A component is taken out of service while its new session has not confirmed. The entry goes away once,
  and the confirmation that arrives afterwards does not bring anything back.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:   {component: rest, session: S1, reason: lost}
  - grant:    {component: rest, candidate: jm-1, session: S2}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - withdraw: {component: rest, actor: lin, reason: endpoint retired}
  - expect:
      verdict: applied
      view:    {rest: {session: S2, intent: none}}
      target:  {cm: {rest: absent}}
      without:      [yield]
  - revoke:   {component: rest, session: S2, reason: shutdown}
  - confirm:  {component: rest, session: S2, candidate: jm-1, address: "http://jm-1:8081"}
  - expect:
      verdict: stale
      view:    {rest: {phase: vacant, session: none, intent: none}}
      target:  {cm: {rest: absent}}
      without:      [push]
