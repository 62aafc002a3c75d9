name: not-yet-written-is-no-drift
about: The store refuses writes for a while, and an observer reports the entry that stands there. That is what we
  wrote before and are about to replace, so nobody is blamed for it; an entry of somebody else's is drift even then.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - fail:    {target: cm, error: unavailable, times: 1}
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - watch:   {component: rest, target: cm, entry: null, revision: new}
  - expect:
      view:   {rest: {phase: confirmed, anomalies: none}}
      target: {cm: {rest: absent}}
      without: [yield]
  - advance: 1m
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - fail:    {target: cm, error: unavailable, times: 2}
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - watch:   {component: rest, target: cm, entry: {session: S1, address: "http://jm-1:8081"}, revision: new}
  - expect:
      view:   {rest: {phase: confirmed, session: S2, anomalies: none}}
      target: {cm: {rest: {session: S1}}}
      without: [yield]
  - write:   {target: cm, component: rest, entry: {session: F1, address: "http://old:8081"}, by: a script}
  - expect:
      view:   {rest: {phase: confirmed, session: S2, anomalies: [drift]}}
      without: [yield, grant, revoke]
  - advance: 50s
  - expect:
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      alerts: []
      without: [yield, grant, revoke]
