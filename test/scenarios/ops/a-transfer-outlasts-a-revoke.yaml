name: a-transfer-outlasts-a-revoke
about: An operator hands leadership to k3. The holder ends its session with a revoke instead of a release, and k3 is elected all the same.
policy: {election: managed}
steps:
  - join:     {candidate: k1, components: [a]}
  - join:     {candidate: k2, components: [a], priority: 5}
  - join:     {candidate: k3, components: [a]}
  - health:   {candidate: k1, status: pass}
  - health:   {candidate: k2, status: pass}
  - health:   {candidate: k3, status: pass}
  - confirm:  {component: a, session: S1, address: h1}
  - transfer: {component: a, to: k3}
  - expect:   {view: {a: {candidate: k1, yield: {to: k3}}}}
  - revoke:   {component: a, session: S1, reason: yielded}
  - expect:   {view: {a: {candidate: k3}}}
