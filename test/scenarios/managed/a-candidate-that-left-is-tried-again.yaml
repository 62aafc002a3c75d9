name: a-candidate-that-left-is-tried-again
about: No candidate confirms. One of them leaves and joins again, and gets another chance. So does the other,
  which had joined for another component before it left.
policy: {election: managed, confirmWithin: 60s}
# rule ConfirmTimeout
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - advance: 3m
  - expect:  {view: {a: {phase: granted, candidate: k2}}, alerts: [GrantedUnconfirmed, NoLeader]}
  - leave:   {candidate: k1}
  - join:    {candidate: k1, components: [a]}
  - expect:  {view: {a: {phase: granted, candidate: k1}}}
  - advance: 1m
  - join:    {candidate: k2, components: [b]}
  - leave:   {candidate: k2}
  - join:    {candidate: k2, components: [a]}
  - expect:  {view: {a: {phase: granted, candidate: k2}}}
