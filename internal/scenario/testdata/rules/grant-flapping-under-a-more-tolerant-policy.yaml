name: grant-flapping-under-a-more-tolerant-policy  # rule LeaderFlapping
about: Eight terms began within a minute in a group that tolerated one. It then tolerates five, and eight are still more.
policy: {election: external, flapping: 1}
steps:
  - grant:   {component: rest, candidate: jm-1, session: T1}
  - grant:   {component: rest, candidate: jm-1, session: T2}
  - grant:   {component: rest, candidate: jm-1, session: T3}
  - grant:   {component: rest, candidate: jm-1, session: T4}
  - grant:   {component: rest, candidate: jm-1, session: T5}
  - grant:   {component: rest, candidate: jm-1, session: T6}
  - grant:   {component: rest, candidate: jm-1, session: T7}
  - grant:   {component: rest, candidate: jm-1, session: T8}
  - confirm: {component: rest, session: T8, address: "http://jm-1:8081"}
  - expect:
      alerts: [LeaderFlapping]
  - policy:  {policy: {election: external, flapping: 5}, actor: lin, reason: patience}
  - expect:
      alerts: [LeaderFlapping]
