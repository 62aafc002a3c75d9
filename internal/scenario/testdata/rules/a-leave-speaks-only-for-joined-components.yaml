name: a-leave-speaks-only-for-joined-components
about: k-2 has led a, but joined for b. So its leave is no overtaken stop of a, and the next leader's trial lasts a lease longer.
policy: {election: external, health: {staleAfter: 10s}, lease: {duration: 15s, renewEvery: 14s}}
steps:
  - join:    {candidate: k-2, components: [b]}
  - join:    {candidate: k-3, components: [a]}
  - grant:   {component: a, candidate: k-1, session: S1}
  - confirm: {component: a, session: S1, address: h1}
  - grant:   {component: a, candidate: k-1, session: S2}
  - confirm: {component: a, session: S2, address: h1}
  - grant:   {component: a, candidate: k-1, session: S3}
  - confirm: {component: a, session: S3, address: h1}
  - grant:   {component: a, candidate: k-2, session: S4}
  - confirm: {component: a, session: S4, address: h1}
  - grant:   {component: a, candidate: k-3, session: S5}
  - confirm: {component: a, session: S5, address: h1}
  - leave:   {candidate: k-2, reason: shutdown}
  - advance: 74s
  - expect:  {without: [clear]}
  - advance: 1s
  - expect:  {alerts: [NoLeader, OverlappingTerms]}
