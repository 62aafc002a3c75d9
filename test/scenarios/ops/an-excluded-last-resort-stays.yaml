name: an-excluded-last-resort-stays
about: k2 is dead, and not silent yet. After NoLeader the excluded k1 wins. It yields only to k2's next process.
policy: {election: external}
# rule ExcludedGrant
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - health:  {candidate: k2, status: pass}
  - exclude: {candidate: k1}
  - advance: 35s
  - grant:   {component: a, candidate: k1, session: S1}
  - confirm: {component: a, session: S1, address: "k1:8081"}
  - expect:  {view: {a: {candidate: k1, yield: null}}}
  - join:    {candidate: k2, incarnation: "next", components: [a]}
  - health:  {candidate: k2, incarnation: "next", status: pass}
  - expect:  {view: {a: {candidate: k1, yield: {to: k2}}}}
