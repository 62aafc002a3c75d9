name: a-takeover-revives-no-dead-standby
about: A restart of journald gives every candidate a new lease. A standby that has long been silent is not elected all the same.
policy: {election: managed}
lapses: true
# rule Departure
steps:
  - join: {candidate: a, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://a"}
  - join: {candidate: dead, incarnation: 1, components: [web], priority: 5}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - advance: 10s
  - silent: dead
  - advance: 2m
  - projector: restart
  - leave: {candidate: a, incarnation: 1}
  - expect: {view: {web: {candidate: b}}}
