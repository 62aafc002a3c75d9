name: a-guarded-system-is-made-to-elect-anew  # rule Reelection
source: [FLINK-40114]
about: With onErase reelect, journald takes the lock of a Flink that does not publish its leader, after the time that a
  component has for its confirmation. Flink elects anew and publishes it. There are no more such elections than maxYields.
policy: {authority: backend, onErase: reelect, confirmWithin: 60s, health: {maxYields: 1}}
steps:
  - write:   {target: cm, component: restserver, entry: {session: S1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: restserver, entry: null, by: jm-1, holder: jm-1}
  - advance: 59s
  - expect:  {alerts: [LeaderUnpublished], without: [push, revoke]}
  - advance: 2s
  - expect:  {target: {cm: {restserver: absent}}, alerts: [NoLeader], without: [yield, grant, revoke]}
  - write:   {target: cm, component: restserver, entry: {session: S2, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - expect:  {view: {restserver: {phase: confirmed, candidate: jm-1, session: S2}}, alerts: []}
  - write:   {target: cm, component: restserver, entry: null, by: jm-1, holder: jm-1}
  - advance: 5m
  - expect:  {alerts: [LeaderUnpublished], without: [push]}
