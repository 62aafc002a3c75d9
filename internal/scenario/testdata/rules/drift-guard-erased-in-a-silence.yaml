name: drift-guard-erased-in-a-silence  # rule LeaderUnpublished
about: A guarded system erases its entry while the observer is deaf. The grace time of the alert begins when that is heard of.
policy: {election: external, authority: backend}
steps:
  - write:   {target: cm, component: rest, entry: {session: S1, candidate: jm-1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - deaf:    cm
  - write:   {target: cm, component: rest, entry: null, by: jm-1, holder: jm-1}
  - advance: 1m
  - expect:  {alerts: []}
  - hear:    cm
  - advance: 4s
  - expect:  {alerts: []}
  - advance: 2s
  - expect:  {alerts: [LeaderUnpublished], target: {cm: {rest: absent}}, without: [push]}
