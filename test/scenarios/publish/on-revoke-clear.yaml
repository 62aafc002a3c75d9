name: on-revoke-clear
source: [FLINK-18677]
about: This group has chosen that a lost leader's entry goes away at once. The revoke of the open session
  takes the entry down; a late revoke of an older session does not.
policy: {election: external, authority: journal, onRevoke: clear}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - revoke:  {component: rest, session: S1, reason: lost}
  - expect:
      view:   {rest: {phase: vacant, session: none, intent: none}}
      target: {cm: {rest: absent}}
      without:     [yield]
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - expect:
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      without:     [yield]
  - revoke:  {component: rest, session: S1, reason: lost}
  - expect:
      verdict: stale
      view:    {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target:  {cm: {rest: {session: S2}}}
      without:      [push]
