name: a-fenced-term-ends-no-page
about: A holder ignores a forced transfer until journald fences its lease, and confirms only then. Its next heartbeat is that of a standby,
  so the page stays open until the successor works.
policy: {election: managed, lease: {releaseWithin: 15s}}
# rule Page
steps:
  - join:     {candidate: k1, components: [a]}
  - join:     {candidate: k2, components: [a]}
  - advance:  16s
  - transfer: {component: a, to: k2, force: true}
  - advance:  15s
  - confirm:  {component: a, session: S1, candidate: k1, address: h1}
  - advance:  10s
  - expect:   {view: {a: {candidate: k1}}, alerts: [NoLeader]}
  - advance:  10s
  - confirm:  {component: a, session: S2, candidate: k2, address: h2}
  - expect:   {view: {a: {candidate: k2}}, alerts: []}
