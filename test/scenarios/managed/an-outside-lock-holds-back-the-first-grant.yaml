name: an-outside-lock-holds-back-the-first-grant
about: A group becomes managed while old replicas still use their own lock. journald elects only after them, and later claims only page.
policy: {election: external}
# rule OutsideLock
steps:
  - grant: {component: web, candidate: old-1, session: S1}
  - confirm: {component: web, candidate: old-1, session: S1, address: "old-1:80"}
  - policy: {policy: {election: managed}, actor: lin, reason: move}
  - join: {candidate: new-1, components: [web]}
  - revoke: {component: web, session: S1}
  - advance: 10s
  - grant: {component: web, candidate: old-2, session: S2}
  - advance: 12s
  - grant: {component: web, candidate: old-2, session: S2}
  - advance: 17s # a renewal may have followed the one that is stored
  - expect: {without: [revoke], view: {web: {phase: vacant}}, alerts: [NoLeader]}
  - advance: 4s
  - expect: {view: {web: {candidate: new-1}}}
