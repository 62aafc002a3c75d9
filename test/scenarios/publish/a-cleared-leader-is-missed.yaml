name: a-cleared-leader-is-missed
about: A leader that has never joined loses its lock, and the policy removes its address. Nobody takes over.
policy: {onRevoke: clear}
# rule NoLeader
steps:
  - grant: {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://web"}
  - revoke: {component: web, session: S1, reason: lost}
  - advance: 29s
  - expect: {alerts: []}
  - advance: 1s
  - expect: {alerts: [NoLeader]}
