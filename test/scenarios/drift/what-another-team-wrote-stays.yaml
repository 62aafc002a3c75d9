name: what-another-team-wrote-stays  # rule ForeignEntry
about: A component is taken down, and another team writes an entry of its own in its place. journald says so, and leaves it there
  when it writes the neighbour, and when it starts anew. An operator may take it down.
steps:
  - grant:     {component: rest, candidate: jm-1, session: S1}
  - grant:     {component: dispatcher, candidate: jm-1, session: S1}
  - confirm:   {component: rest, session: S1, address: "http://jm-1:8081"}
  - withdraw:  {component: rest, session: S1, reason: deregistered}
  - write:     {target: cm, component: rest, entry: {session: F1, address: "http://elsewhere:8081"}, by: another team}
  - confirm:   {component: dispatcher, session: S1, address: "http://jm-1:6123"}
  - projector: restart
  - expect:
      view:   {rest: {intent: none, anomalies: [foreign-entry]}}
      target: {cm: {rest: {session: F1}, dispatcher: {session: S1}}}
  - withdraw:  {component: rest, session: S1, reason: it misleads clients}
  - expect:
      target: {cm: {rest: absent, dispatcher: {session: S1}}}
