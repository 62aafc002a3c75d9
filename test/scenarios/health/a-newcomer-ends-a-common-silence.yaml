name: a-newcomer-ends-a-common-silence
about: All agents fall silent, so the leader is not blamed. Then a candidate for another component reports its health. The silence has no
  common cause any more, and journald judges the leader at once.
policy: {election: external, health: {staleAfter: 10s, silentLeader: yield}}
# rule ObserversSilent
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - health:  {candidate: k1, status: pass}
  - health:  {candidate: k2, status: pass}
  - grant:   {component: a, candidate: k1, session: S1}
  - confirm: {component: a, session: S1, address: h1}
  - silent:  k1
  - silent:  k2
  - advance: 11s
  - alive:   k2
  - advance: 5s
  - join:    {candidate: k3, components: [b]}
  - expect:  {without: [hold]}
  - health:  {candidate: k3, status: pass}
  - expect:  {decisions: [hold: {session: S1}]}
