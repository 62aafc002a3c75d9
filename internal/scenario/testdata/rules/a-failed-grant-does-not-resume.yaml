name: a-failed-grant-does-not-resume
about: A holder reports a failure before it has confirmed. That is no lost lease, so even a standby that fails its check comes first.
policy: {election: managed, health: {failureThreshold: 1}}
# rule Resume
steps:
  - join: {candidate: k1, components: [a]}
  - join: {candidate: k2, components: [a]}
  - health: {candidate: k2, status: fail}
  - release: {component: a, session: S1, reason: failed}
  - expect: {view: {a: {candidate: k2}}}
