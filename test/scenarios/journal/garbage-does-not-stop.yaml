name: garbage-does-not-stop
about: Bytes that are no event at all end up in the journal between two confirmations. They are kept as
  invalid, change nothing, and neither a running nor a restarted projector stops at them.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - append:  "this is not JSON {{{"
  - expect:
      verdict: invalid
      view:    {rest: {phase: confirmed, session: S1, intent: {session: S1}}}
      without:      [push]
  - append:  '{"specversion":"1.0","id":"b7"'
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - expect:
      verdict: applied
      view:    {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target:  {cm: {rest: {session: S2}}}
      without:      [yield]
  - projector: restart
  - confirm: {component: rest, session: S2, address: "http://jm-2:9081"}
  - expect:
      target: {cm: {rest: {session: S2, address: "http://jm-2:9081"}}}
