name: guard-holder-changed-not-restored
source: [FLINK-40114]
about: In a guarded system the entry is gone and the lock has passed to another process. The old entry must
  not be put back; the new holder's own entry is adopted when it appears.
policy: {election: external, authority: backend}
targets: {cm: {}}
steps:
  - deaf:    cm
  - write:
      target: cm
      component: restserver
      entry: {session: S1, candidate: jm-1, address: "http://10.4.0.11:8081"}
      by: jm-1
  - watch:
      component: restserver
      target: cm
      entry: {session: S1, candidate: jm-1, address: "http://10.4.0.11:8081"}
      holder: jm-1
      revision: current
  - expect:
      view:   {restserver: {phase: confirmed, session: S1}}
      without:     [push]
  - write:   {target: cm, component: restserver, entry: null, by: jm-2}
  - watch:   {component: restserver, target: cm, entry: null, holder: jm-2, revision: current}
  - advance: 2s
  - watch:   {component: restserver, target: cm, entry: null, holder: jm-2, revision: current}
  - advance: 1m
  - expect:
      target: {cm: {restserver: absent}}
      without:     [push]
  - write:
      target: cm
      component: restserver
      entry: {session: S2, candidate: jm-2, address: "http://10.4.0.12:8081"}
      by: jm-2
  - watch:
      component: restserver
      target: cm
      entry: {session: S2, candidate: jm-2, address: "http://10.4.0.12:8081"}
      holder: jm-2
      revision: current
  - expect:
      view:
        restserver:
          phase: confirmed
          candidate: jm-2
          session: S2
          intent: {session: S2, address: "http://10.4.0.12:8081"}
      target: {cm: {restserver: {session: S2}}}
      without:     [push]
  - advance: 1m
  - expect:
      target: {cm: {restserver: {session: S2, address: "http://10.4.0.12:8081"}}}
      without:     [push]
