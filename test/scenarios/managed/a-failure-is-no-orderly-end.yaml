name: a-failure-is-no-orderly-end
about: The only candidate reports a failure and leaves. The component still needs a leader.
policy: {election: managed, onRevoke: clear}
# rule Failure
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - leave: {candidate: a, incarnation: 1, reason: "failed: exit code 3"}
  - advance: 29s
  - expect: {alerts: []}
  - advance: 1s
  - expect: {alerts: [NoLeader]}
