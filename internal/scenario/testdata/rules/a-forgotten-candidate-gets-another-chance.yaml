name: a-forgotten-candidate-gets-another-chance
about: A candidate fails to confirm, falls silent and is forgotten. When it joins again, it replaces one that has not confirmed either.
policy: {election: managed, health: {staleAfter: 10s}, lease: {duration: 15s, renewEvery: 14s}}
forgetAfter: 70s
# rule ConfirmTimeout
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - advance: 5m
  - expect: {view: {web: {candidate: b}}}
  - join: {candidate: a, incarnation: 1, components: [web]}
  - expect: {view: {web: {candidate: a}}}
