name: target-shows-its-components-only
about: One of two targets shows a single component. The others never appear there, whatever becomes of them, and
  an entry that somebody puts there for one of those is left alone.
policy: {election: external, authority: journal}
targets: {cm: {}, jobs: {components: [dispatcher]}}
steps:
  - grant:    {component: rest, candidate: jm-1, session: S1}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8081"}
  - expect:
      target:
        cm: {rest: {session: S1}}
        jobs: {rest: absent, dispatcher: absent}
      without: [yield]
  - grant:    {component: dispatcher, candidate: jm-1, session: S1}
  - confirm:  {component: dispatcher, session: S1, address: "pekko.tcp://flink@jm-1:6123/user/rpc/dispatcher_0"}
  - expect:
      target:
        cm: {rest: {session: S1}, dispatcher: {session: S1}}
        jobs: {rest: absent, dispatcher: {session: S1}}
      without: [yield]
  - write:    {target: jobs, component: rest, entry: {session: F1, address: "http://elsewhere:8081"}, by: another team}
  - confirm:  {component: rest, session: S1, address: "http://jm-1:8082"}
  - drop:     jobs
  - expect:
      view:   {rest: {anomalies: [address-changed]}, dispatcher: {anomalies: [drift]}}
      target:
        cm: {rest: {session: S1, address: "http://jm-1:8082"}, dispatcher: {session: S1}}
        jobs: {rest: absent, dispatcher: {session: S1}}
      alerts: []
      without: [yield]
  - withdraw: {component: dispatcher, session: S1, reason: deregistered}
  - advance:  2m
  - expect:
      target:
        cm: {rest: {session: S1}, dispatcher: absent}
        jobs: {rest: absent, dispatcher: absent}
      alerts: []
      without: [yield]
