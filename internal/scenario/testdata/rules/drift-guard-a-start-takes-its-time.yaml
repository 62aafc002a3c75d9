name: drift-guard-a-start-takes-its-time  # rule LeaderUnpublished
about: A JobManager starts after a shutdown, and recovers its jobs for 40 s before it publishes itself. The next one never does.
policy: {election: external, authority: backend}
steps:
  - write:   {target: cm, component: x, entry: {session: S1, address: "x:1"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: x, entry: null, by: jm-1}
  - advance: 1m
  - write:   {target: cm, component: x, entry: null, by: jm-2, holder: jm-2}
  - advance: 40s
  - expect:  {alerts: [NoLeader]}
  - write:   {target: cm, component: x, entry: {session: S2, address: "x:2"}, by: jm-2, holder: jm-2}
  - write:   {target: cm, component: x, entry: null, by: jm-2}
  - advance: 1m
  - expect:  {view: {x: {phase: vacant}}, alerts: [NoLeader]}
  - write:   {target: cm, component: x, entry: null, by: jm-3, holder: jm-3}
  - advance: 70s
  - expect:  {alerts: [LeaderUnpublished, NoLeader], without: [push]}
