name: drift-while-down
source: [patroni/patroni#1387]
about: While no projector runs, one entry is falsified in one target and another target is deleted altogether.
  The restarted projector repairs both and leaves the sound one alone.
policy: {election: external, authority: journal}
targets: {cm: {}, zk: {}, svc: {}}
steps:
  - grant:   {component: coordinator, candidate: druid-a, session: S1}
  - grant:   {component: overlord, candidate: druid-a, session: S1}
  - confirm: {component: coordinator, session: S1, address: "http://druid-a:8081"}
  - confirm: {component: overlord, session: S1, address: "http://druid-a:8090"}
  - expect:
      target: {svc: {coordinator: {session: S1}, overlord: {session: S1}}}
      without:     [yield]
  - projector: crash
  - write:
      target: cm
      component: overlord
      entry: {session: X1, address: "http://druid-z:8090"}
      by: an old deployment
  - drop:    zk
  - expect:
      target:
        cm: {coordinator: {session: S1}, overlord: {session: X1}}
        zk: {coordinator: absent, overlord: absent}
      without: [push]
  - projector: restart
  - advance: 2m
  - expect:
      view:
        coordinator: {phase: confirmed, session: S1}
        overlord: {phase: confirmed, session: S1, intent: {session: S1}}
      target:
        cm: {coordinator: {session: S1}, overlord: {session: S1, address: "http://druid-a:8090"}}
        zk: {coordinator: {session: S1}, overlord: {session: S1}}
        svc: {coordinator: {session: S1}, overlord: {session: S1}}
      without: [yield, grant, revoke]
