name: drift-fourth-time-after-the-alert  # rule PublishedDrift
about: An entry is damaged three times, the alert comes and ends, and it is damaged a fourth time within the window.
policy: {election: external}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - write:   {target: cm, component: rest, entry: null, by: a script}
  - advance: 1m
  - write:   {target: cm, component: rest, entry: null, by: a script}
  - advance: 1m
  - write:   {target: cm, component: rest, entry: null, by: a script}
  - expect:
      alerts: [PublishedDrift]
  - advance: 70s
  - expect:
      alerts: []
  - write:   {target: cm, component: rest, entry: null, by: a script}
  - expect:
      target: {cm: {rest: {session: S1}}}
      alerts: [PublishedDrift]
