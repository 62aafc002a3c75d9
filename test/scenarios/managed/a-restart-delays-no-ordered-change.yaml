name: a-restart-delays-no-ordered-change
about: k1 was told to hand a over, and did not. Before its lease has expired it is elected for b, and then restarted. k2 gets a as soon as that
  lease expires.
policy: {election: managed, lease: {duration: 15s, renewEvery: 4s, releaseWithin: 3s}}
# rule ReleaseTimeout
steps:
  - join:     {candidate: k1, components: [a]}
  - join:     {candidate: k2, components: [a]}
  - transfer: {component: a, to: k2, force: true}
  - advance:  5s
  - join:     {candidate: k1, components: [a, b]}
  - expect:   {view: {a: {candidate: k1}, b: {candidate: k1}}}
  - advance:  5s
  - join:     {candidate: k1, incarnation: 2, components: [a, b]}
  - advance:  5s
  - expect:   {view: {a: {candidate: k2}}}
