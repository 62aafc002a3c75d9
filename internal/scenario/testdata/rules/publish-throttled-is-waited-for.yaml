name: publish-throttled-is-waited-for  # rule Push
about: The store asks to be left alone for a while. A newer confirmation comes within that time and waits for its end.
policy: {election: external}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - fail:    {target: cm, error: throttled, times: 1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target: {cm: {rest: absent}}
      alerts: []
  - confirm: {component: rest, session: S1, address: "http://jm-1:8082"}
  - expect:
      target: {cm: {rest: absent}}
      without: [push]
  - advance: 30s
  - expect:
      target: {cm: {rest: {address: "http://jm-1:8082"}}}
