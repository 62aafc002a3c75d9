name: an-observed-lock-in-a-managed-group
about: An observer finds a lock in a group where journald elects. Its holder is refused, but not in silence.
policy: {election: managed}
# rule ElectionConflict
steps:
  - grant: {component: web, candidate: pod-1, session: L1, observed: 0s}
  - expect: {verdict: invalid, alerts: [ElectionConflict]}
  - revoke: {component: web, session: L1, observed: 0s}
  - expect: {alerts: []}
