name: a-guarded-object-is-deleted  # rule SystemStopped
about: Somebody deletes a Flink cluster, and its object with it. Its leaders' terms end, and journald makes no object.
policy: {authority: backend}
steps:
  - write:   {target: cm, component: restserver, entry: {session: S1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - drop:    cm
  - advance: 10m
  - expect:
      view:    {restserver: {phase: vacant, intent: none}}
      target:  {cm: absent}
      alerts:  []
      without: [push]
