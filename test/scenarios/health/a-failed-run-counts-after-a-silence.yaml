name: a-failed-run-counts-after-a-silence
about: k2's last run had failed, then its agent went silent. The elector picks it although k1 is fit.
policy: {election: external}
# rule UnfitGrant
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - health:  {candidate: k1, status: pass}
  - health:  {candidate: k2, status: fail}
  - silent:  k2
  - advance: 2m
  - grant:   {component: a, candidate: k2, session: S1}
  - expect:
      view: {a: {candidate: k2, yield: {to: k1}}}
