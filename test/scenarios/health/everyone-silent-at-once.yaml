name: everyone-silent-at-once
source: ["apache/druid#20838"]
about: All agents fall silent together, which says more about the network than about the leader. Nobody yields, and nothing is left over once they are back.
policy: {election: external, health: {staleAfter: 90s}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      alerts:  []
      without: [yield]
  - silent:  m-2
  - silent:  m-1
  - silent:  m-3
  - advance: 10m
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      target:  {cm: {overlord: {session: S1}}}
      without: [yield, hold, push]
  - alive:   m-3
  - health:  {candidate: m-3, status: pass}
  - alive:   m-1
  - health:  {candidate: m-1, status: pass}
  - alive:   m-2
  - health:  {candidate: m-2, status: pass}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      alerts:  []
      without: [yield, hold]
