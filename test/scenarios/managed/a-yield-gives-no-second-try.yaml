name: a-yield-gives-no-second-try
about: k1 was elected and never confirmed. So k2 leads, fails, and is told to yield to k1. When k2 does not confirm either, k3 is tried
  before k1.
policy: {election: managed, confirmWithin: 60s, health: {failureThreshold: 1}, lease: {releaseWithin: 40s}}
# rule ConfirmTimeout
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - health:  {candidate: k1, status: pass}
  - advance: 60s
  - expect:  {view: {a: {candidate: k2}}}
  - advance: 30s
  - health:  {candidate: k2, status: fail}
  - expect:  {view: {a: {candidate: k2, yield: {to: k1}}}}
  - join:    {candidate: k3, components: [a]}
  - advance: 30s
  - expect:  {view: {a: {candidate: k3}}}
