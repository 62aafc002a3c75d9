name: an-unconfirmed-holder-that-fails-is-replaced
about: k1 was granted leadership, never confirmed, and was told to yield shortly before its time to confirm was over.
policy: {election: managed, health: {failureThreshold: 1}}
# rule ConfirmTimeout
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - health:  {candidate: k2, status: pass}
  - advance: 52s
  - health:  {candidate: k1, status: fail}
  - expect:  {view: {a: {phase: granted, candidate: k1, yield: {to: k2}}}}
  - advance: 10s
  - expect:  {view: {a: {phase: granted, candidate: k2}}}
