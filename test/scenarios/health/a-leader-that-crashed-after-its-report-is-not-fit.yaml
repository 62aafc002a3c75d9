name: a-leader-that-crashed-after-its-report-is-not-fit
about: The last record before k1's lease ended was its own report. It has not been heard since, so an operator cannot move the lead back to it.
policy: {election: managed}
# rule Fit
steps:
  - join:     {candidate: k1, components: [a]}
  - health:   {candidate: k1, status: pass}
  - silent:   k1
  - advance:  16s
  - join:     {candidate: k2, components: [a]}
  - expect:   {view: {a: {candidate: k2}}}
  - transfer: {component: a, to: k1}
  - expect:   {verdict: invalid}
