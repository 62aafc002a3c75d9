name: shards-are-spread-evenly
about: k1 leads four shards. k2 joins and gets two, one after the other. When k1 leaves, its two go to k3, which leads the fewest.
policy: {election: managed, balance: even}
# rule Balance
steps:
  - join:    {candidate: k1, components: [a, b, c, d]}
  - confirm: {component: a, session: A1, address: k1}
  - confirm: {component: b, session: B1, address: k1}
  - confirm: {component: c, session: C1, address: k1}
  - confirm: {component: d, session: D1, address: k1}
  - join:    {candidate: k2, components: [a, b, c, d]}
  - release: {component: a, session: A1}
  - confirm: {component: a, session: A2, address: k2}
  - release: {component: b, session: B1}
  - confirm: {component: b, session: B2, address: k2}
  - advance: 5m
  - expect:  {view: {a: {candidate: k2}, b: {candidate: k2}, c: {candidate: k1}, d: {candidate: k1}}}
  - pause:   {}
  - join:    {candidate: k3, components: [a, b, c, d]}
  - leave:   {candidate: k1}
  - resume:  {}
  - expect:  {view: {a: {candidate: k2}, b: {candidate: k2}, c: {candidate: k3}, d: {candidate: k3}}}
