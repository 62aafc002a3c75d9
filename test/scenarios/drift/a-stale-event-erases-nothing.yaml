name: a-stale-event-erases-nothing  # invariant NoErasure
source: [FLINK-40114]
about: A JobManager loses leadership and wins it back. Before it has confirmed its new session, a stale change event with
  the old entry is handled. Flink erased the entry here, for good; it stays until the new one takes its place.
steps:
  - grant:   {component: restserver, candidate: jm-1, session: first}
  - confirm: {component: restserver, session: first, address: "http://10.0.0.1:8081"}
  - expect:
      target:  {cm: {restserver: {session: first}}}
  - revoke:  {component: restserver, session: first, reason: lost}
  - grant:   {component: restserver, candidate: jm-1, session: second}
  - watch:   {component: restserver, target: cm, entry: {session: first, address: "http://10.0.0.1:8081"}}
  - expect:
      view:    {restserver: {phase: granted, session: second, intent: {session: first}}}
      target:  {cm: {restserver: {session: first, address: "http://10.0.0.1:8081"}}}
      without: [push]
  - confirm: {component: restserver, session: second, address: "http://10.0.0.1:8081"}
  - expect:
      verdict: applied
      target:  {cm: {restserver: {session: second}}}
