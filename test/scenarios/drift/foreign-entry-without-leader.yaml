name: foreign-entry-without-leader
source: [DefaultLeaderElectionServiceTest.testLeaderInformationChangedIfNotBeingLeader]
about: Foreign entries come, change and go while no leader was ever granted here. They are noted and never
  written over.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - write:   {target: cm, component: rest, entry: {session: F1, address: "http://elsewhere:8081"}, by: another cluster}
  - expect:
      view:   {rest: {phase: vacant, session: none, intent: none}}
      target: {cm: {rest: {session: F1}}}
      without:     [push]
  - write:   {target: cm, component: rest, entry: {session: F2, address: "http://elsewhere:8082"}, by: another cluster}
  - advance: 10m
  - expect:
      view:   {rest: {phase: vacant, session: none, intent: none}}
      target: {cm: {rest: {session: F2, address: "http://elsewhere:8082"}}}
      without:     [push]
  - write:   {target: cm, component: rest, entry: null, by: another cluster}
  - expect:
      view:   {rest: {phase: vacant, intent: none}}
      target: {cm: {rest: absent}}
      without:     [push]
