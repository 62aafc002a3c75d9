name: a-crash-waits-for-the-lock-delay
about: A witness ends the term of a crashed leader. The lock delay holds up that failover, and no handover.
policy: {election: managed, lease: {lockDelay: 5s}}
# rule LockDelay
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - join: {candidate: a, incarnation: 2, components: [web]}
  - release: {component: web, session: S1, reason: "failed: its process has ended, as witnessed by the kernel at its restart"}
  - advance: 4s
  - expect: {view: {web: {candidate: a}}}
  - advance: 1s
  - expect: {view: {web: {candidate: b}}}
  - confirm: {component: web, session: S2, address: "http://web"}
  - leave: {candidate: b, incarnation: 1, reason: shutdown}
  - expect: {view: {web: {candidate: a}}}
