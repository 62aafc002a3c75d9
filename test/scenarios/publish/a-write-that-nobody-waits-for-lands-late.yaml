name: a-write-that-nobody-waits-for-lands-late
source: [FLINK-22494]
about: >
  The store hangs, and the instance that is writing dies. Its write is applied late, after a newer leader has
  confirmed. In the end the newer leader is shown.
steps:
  - hold:      cm
  - grant:     {component: rest, candidate: jm-1, session: s1}
  - confirm:   {component: rest, session: s1, address: "http://jm-1"}
  - advance:   15s
  - projector: crash
  - revoke:    {component: rest, session: s1, reason: expired}
  - grant:     {component: rest, candidate: jm-2, session: s2}
  - confirm:   {component: rest, session: s2, address: "http://jm-2"}
  - projector: restart
  - let:       cm
  - advance:   1m
  - expect:
      target: {cm: {rest: {session: s2, address: "http://jm-2"}}}
