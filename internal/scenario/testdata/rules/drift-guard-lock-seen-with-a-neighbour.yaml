name: drift-guard-lock-seen-with-a-neighbour  # rule LeaderUnpublished
about: An entry is erased, and then the lock passes to another process, as only its neighbour's entry shows. The new holder
  does not publish the component either, and has the grace time anew.
policy: {election: external, authority: backend}
steps:
  - write:   {target: cm, component: rest, entry: {session: S1, candidate: jm-1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: rest, entry: null, by: jm-1, holder: jm-1}
  - advance: 4s
  - write:   {target: cm, component: dispatcher, entry: {session: S2, candidate: jm-2, address: "akka://jm-2/d"}, by: jm-2, holder: jm-2}
  - advance: 4s
  - expect:  {alerts: []}
  - advance: 4s
  - expect:  {alerts: [LeaderUnpublished], target: {cm: {rest: absent}}, without: [push]}
  - write:   {target: cm, component: rest, entry: {session: S3, candidate: jm-2, address: "http://jm-2:8081"}, by: jm-2, holder: jm-2}
  - expect:  {view: {rest: {candidate: jm-2, session: S3}}, alerts: []}
