name: an-alert-may-quote-any-holder  # rule LeaderUnpublished
about: >
  Another system writes the holder of a lock, so it may contain characters that the reason of an alert must not have.
  The alert is raised all the same.
policy: {election: external, authority: backend}
steps:
  - write:
      target: cm
      component: restserver
      entry: {session: S1, candidate: jm-1, address: "http://10.4.0.11:8081"}
      by: jm-1
      holder: jm-1
  - write:   {target: cm, component: restserver, entry: null, by: jm-2, holder: "jm-2\r"}
  - advance: 1m
  - expect:  {target: {cm: {restserver: absent}}, alerts: [LeaderUnpublished]}
