name: release-without-a-yield
source: ["kubernetes/kubernetes#112023"]
about: A healthy leader of high priority stops by itself and releases. The other node gets the next term in the
  same breath, and when that one releases in its turn while alone it is asked again, since nobody else is there.
policy: {election: managed}
steps:
  - join:    {candidate: m-1, priority: 10}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1}}
      without: [yield]
  - release: {component: overlord, session: S1, reason: shutdown}
  - expect:
      verdict:   applied
      view:      {overlord: {phase: granted, candidate: m-2, yield: none, intent: {candidate: m-1}}}
      target:    {cm: {overlord: {address: "http://m-1:8290"}}}
      decisions: [{revoke: {session: S1}}, {grant: {candidate: m-2}}]
      alerts:    []
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - leave:   {candidate: m-1, reason: shutdown}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-2, session: S2}}
      target:  {cm: {overlord: {address: "http://m-2:8290"}}}
      without: [yield, revoke, grant]
  - release: {component: overlord, session: S2, reason: reloads}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-2, intent: {session: S2}}}
      target:    {cm: {overlord: {address: "http://m-2:8290"}}}
      decisions: [{revoke: {session: S2}}, {grant: {candidate: m-2}}]
