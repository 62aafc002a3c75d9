name: threshold-of-one
source: ["apache/druid#20838", "tarantool/tarantool#9399"]
about: The group's policy tolerates no failing run. The first one makes the leader yield.
policy: {election: external, health: {failureThreshold: 1}}
steps:
  - join:    {candidate: tt-1}
  - join:    {candidate: tt-2}
  - health:  {candidate: tt-1, status: pass}
  - health:  {candidate: tt-2, status: pass}
  - grant:   {component: master, candidate: tt-1, session: S1}
  - confirm: {component: master, session: S1, address: "tt-1:3301"}
  - expect:
      view:    {master: {candidate: tt-1, yield: none}}
      without: [yield]
  - health:  {candidate: tt-1, status: fail, reason: write-ahead log can't be written}
  - expect:
      view:      {master: {candidate: tt-1, yield: {to: tt-2}}}
      decisions: [{yield: {session: S1, to: tt-2}}]
