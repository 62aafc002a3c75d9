name: a-leave-begins-a-common-silence
about: A silent leader sends heartbeats again, but no health report. When the only candidate that reports leaves another component,
  the leader no longer counts as failing, and its page ends at once.
policy: {election: external, health: {staleAfter: 10s, silentLeader: yield}}
# rule ObserversSilent
steps:
  - join: {candidate: k1, components: [a]}
  - join: {candidate: k2, components: [b]}
  - join: {candidate: k3, components: [b]}
  - health: {candidate: k1, status: pass}
  - health: {candidate: k2, status: pass}
  - health: {candidate: k3, status: pass}
  - grant: {component: a, candidate: k1, session: S1}
  - confirm: {component: a, session: S1, address: h1}
  - silent: k1
  - silent: k2
  - advance: 11s
  - alive: k1
  - expect: {alerts: [LeaderSilent]}
  - leave: {candidate: k3}
  - expect: {alerts: []}
