name: a-late-confirm-of-a-dead-holder-is-no-all-clear
about: The holder is replaced before it confirms, and a pause keeps its term open. Its confirm arrives after its lease has ended.
policy: {election: managed, lease: {duration: 15s}, confirmWithin: 5m}
# rule NoLeader
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - advance: 15s
  - pause: {}
  - join: {candidate: a, incarnation: 2, components: [web]}
  - advance: 20s
  - expect: {alerts: [NoLeader]}
  - confirm: {component: web, session: S1, candidate: a, address: "http://web"}
  - expect: {alerts: [NoLeader]}
