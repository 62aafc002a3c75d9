name: a-leave-does-not-explain-an-unmeasured-lapse
about: The holder has not renewed since the instance took over. Its later leave makes that no orderly stop.
policy: {election: managed}
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - silent: a
  - confirm: {component: web, session: S1, address: h1}
  - advance: 31s
  - leave: {candidate: a, incarnation: 1, reason: shutdown}
  - expect: {alerts: [NoLeader]}
