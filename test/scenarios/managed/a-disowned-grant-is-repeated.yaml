name: a-disowned-grant-is-repeated
about: A candidate joins again after its grant, and accepts only later terms. It gets one.
policy: {election: managed}
# rule Regrant
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - join: {candidate: a, incarnation: 1, components: [web]}
  - expect: {view: {web: {phase: granted}}}
  - advance: 15s
  - expect: {decisions: [{revoke: {reason: lost}}, {grant: {candidate: a}}]}
  - advance: 15s
  - expect: {alerts: [NoLeader]}
