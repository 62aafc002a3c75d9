name: a-newcomer-ends-a-holders-grace
about: A leader ignores a transfer, and keeps its lease because no candidate reports its health any more. When a newcomer does,
  the leader counts as failing, and its lease is not renewed again.
policy: {election: managed, health: {staleAfter: 10s, silentLeader: yield}, lease: {duration: 15s, renewEvery: 14s, releaseWithin: 15s}}
# rule ReleaseTimeout
steps:
  - join: {candidate: k1, components: [a]}
  - join: {candidate: k2, components: [a]}
  - health: {candidate: k1, status: pass}
  - health: {candidate: k2, status: pass}
  - confirm: {component: a, session: S1, address: h1}
  - transfer: {component: a, to: k2}
  - advance: 16s
  - join: {candidate: k3, components: [b]}
  - health: {candidate: k3, status: pass}
  - leave: {candidate: k3}
  - advance: 14s
  - expect: {view: {a: {candidate: k2}}}
