name: same-address-new-session
source: [akkadotnet/Akka.Management#2490]
about: The same node loses leadership and wins it again with the same address. Readers that wait for a change
  must see the new session.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - grant:   {component: singleton, candidate: node-a, session: S1}
  - confirm: {component: singleton, session: S1, address: "akka.tcp://shop@node-a:4053"}
  - revoke:  {component: singleton, session: S1, reason: expired}
  - grant:   {component: singleton, candidate: node-a, session: S2}
  - expect:
      view:   {singleton: {phase: granted, candidate: node-a, session: S2, intent: {session: S1}}}
      target: {cm: {singleton: {session: S1}}}
      without:     [yield]
  - confirm: {component: singleton, session: S2, address: "akka.tcp://shop@node-a:4053"}
  - expect:
      verdict: applied
      view:
        singleton: {phase: confirmed, session: S2, intent: {session: S2, address: "akka.tcp://shop@node-a:4053"}}
      target:  {cm: {singleton: {session: S2, address: "akka.tcp://shop@node-a:4053"}}}
