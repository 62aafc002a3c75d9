name: a-policy-can-be-tried-before-it-is-trusted
source: [example]
about: This group wants to know of a leader that does not confirm after ten seconds, and has a lost leader's entry taken
  down at once. The file shows what that policy does, before it is used.
policy: {confirmWithin: 10s, onRevoke: clear}
targets: {cm: {}, jobs: {components: [jobs]}}
steps:
  - grant:   {component: web, candidate: web-0, session: s1}
  - advance: 9s
  - expect:  {alerts: []}
  - advance: 1s
  - expect:
      alerts:    [GrantedUnconfirmed]
      decisions: [{alert: {name: GrantedUnconfirmed}}]
  - confirm: {component: web, session: s1, address: "http://web-0"}
  - expect:
      target: {cm: {web: {session: s1}}, jobs: {web: absent}}
      alerts: []
  - revoke:  {component: web, session: s1, reason: lost}
  - expect:
      view:   {web: {phase: vacant, intent: none}}
      target: {cm: {web: absent}}
