name: a-process-that-ends-takes-its-lock-again  # rule SystemStopped
source: [FLINK-40114]
about: Flink 2.3.0 removes its entries at a shutdown, releases its lock, and takes it once more before the process is gone.
  Nobody renews the lock, which tells this from an entry that a live Flink has erased.
policy: {authority: backend}
steps:
  - write:   {target: cm, component: restserver, entry: {session: S1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: restserver, entry: null, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: restserver, entry: null, by: jm-1}
  - write:   {target: cm, component: restserver, entry: null, by: jm-1, holder: jm-1}
  - silent:  jm-1
  - advance: 1m
  - expect:
      view:      {restserver: {phase: vacant, intent: none}}
      target:    {cm: {restserver: absent}}
      decisions: [{revoke: {session: S1, reason: shutdown}}, {alert: {name: NoLeader}}]
      alerts:    [NoLeader]
      without:   [push]
  - write:   {target: cm, component: restserver, entry: {session: S2, address: "http://jm-2:8081"}, by: jm-2, holder: jm-2}
  - expect:  {view: {restserver: {phase: confirmed, candidate: jm-2, session: S2}}}
