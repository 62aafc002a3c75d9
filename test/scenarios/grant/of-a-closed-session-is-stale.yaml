name: of-a-closed-session-is-stale
source: [kubernetes/kubernetes#44887, CURATOR-696]
about: After its session ended, a process claims leadership once more on the strength of that same session. An
  ended session is ended for good, whether or not somebody else leads by then.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - grant:   {component: overlord, candidate: druid-a, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://druid-a:8090"}
  - revoke:  {component: overlord, session: S1, reason: expired}
  - expect:
      view:   {overlord: {phase: vacant, intent: {session: S1}}}
      without:     [yield]
  - grant:   {component: overlord, candidate: druid-a, session: S1}
  - expect:
      verdict: stale
      view:    {overlord: {phase: vacant, session: none, intent: {session: S1}}}
      without:      [push]
  - confirm: {component: overlord, session: S1, candidate: druid-a, address: "http://druid-a:18090"}
  - expect:
      verdict: stale
      target:  {zk: {overlord: {session: S1, address: "http://druid-a:8090"}}}
      without:      [push]
  - grant:   {component: overlord, candidate: druid-b, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://druid-b:8090"}
  - expect:
      target: {zk: {overlord: {session: S2}}}
      without:     [yield]
  - grant:   {component: overlord, candidate: druid-a, session: S1}
  - expect:
      verdict: stale
      view:    {overlord: {phase: confirmed, candidate: druid-b, session: S2, intent: {session: S2}}}
      target:  {zk: {overlord: {session: S2, address: "http://druid-b:8090"}}}
      without:      [push]
