name: push-unavailable-retried
source: [FLINK-40114]
about: The new session has confirmed, but the backend answers with server errors for a while. The old entry
  stays, leadership is not touched, and the push is tried until it lands.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - revoke:  {component: rest, session: S1, reason: lost}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - expect:
      target: {cm: {rest: {session: S1}}}
      without:     [yield]
  - fail:    {target: cm, error: unavailable, times: 4}
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - expect:
      verdict: applied
      view:    {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target:  {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      without:      [yield, grant, revoke]
  - watch:   {component: rest, target: cm, entry: {session: S1, address: "http://jm-1:8081"}, revision: current}
  - advance: 3m
  - expect:
      view:   {rest: {phase: confirmed, session: S2, intent: {session: S2}}}
      target: {cm: {rest: {session: S2, address: "http://jm-2:8081"}}}
      without:     [yield, grant, revoke]
