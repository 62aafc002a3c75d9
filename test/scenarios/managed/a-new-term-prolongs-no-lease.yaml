name: a-new-term-prolongs-no-lease
about: A leader has crashed. Before its lease expires it is granted another component. Both are replaced 15 s after its last heartbeat.
policy: {election: managed, lease: {duration: 15s, renewEvery: 5s}}
# rule LeaseExpiry
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - confirm: {component: a, session: S1, address: h1}
  - join:    {candidate: k1, components: [a, b]}
  - revoke:  {component: b, session: S2, reason: shutdown}
  - silent:  k1
  - advance: 10s
  - revoke:  {component: b, session: S3, reason: shutdown}
  - expect:  {view: {a: {candidate: k1}, b: {candidate: k1}}}
  - advance: 6s
  - expect:  {view: {a: {candidate: k2}}}
