name: a-confirmation-that-fails-is-tried-again
source: [FLINK-40114]
about: >
  All calls to the API server fail for a while. Clients keep reading the previous leader, journald records its retry,
  and the newest confirmed leader is shown as soon as the API server answers again.
steps:
  - grant:   {component: dispatcher, candidate: jm-1, session: first}
  - confirm: {component: dispatcher, session: first, address: "akka://jm-1"}
  - revoke:  {component: dispatcher, session: first, reason: lost}
  - grant:   {component: dispatcher, candidate: jm-2, session: second}
  - fail:    {target: cm, error: unavailable, times: 8}
  - retry:   {component: dispatcher, session: second, attempt: 1, error: "503 from the API server", after: 2s}
  - confirm: {component: dispatcher, session: second, address: "akka://jm-2"}
  - advance: 20s
  - expect:
      view:   {dispatcher: {phase: confirmed, session: second}}
      target: {cm: {dispatcher: {session: first, address: "akka://jm-1"}}}
      alerts: []
  - advance: 5m
  - expect:
      target: {cm: {dispatcher: {session: second, address: "akka://jm-2"}}}
