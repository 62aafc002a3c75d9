name: a-candidate-that-lives-again-is-elected
about: The holder never confirmed. The other candidate was silent for minutes and sends heartbeats again. It has no checks to report, so its
  heartbeat has to do.
policy: {election: managed}
# rule Eligibility
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - silent:  k2
  - advance: 2m
  - expect:  {view: {a: {candidate: k1}}, alerts: [GrantedUnconfirmed, NoLeader]}
  - alive:   k2
  - expect:  {view: {a: {phase: granted, candidate: k2}}}
