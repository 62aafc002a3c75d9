name: a-restart-leaves-the-silent-ones
about: Two of three agents are silent by a common cause. The third one is restarted and has not reported yet, so that all that are known to
  report are silent. No leader yields for that.
policy: {election: external, health: {staleAfter: 10s, silentLeader: yield}}
# rule ObserversSilent
steps:
  - join:    {candidate: k1, components: [a]}
  - join:    {candidate: k2, components: [a]}
  - join:    {candidate: k3, components: [a]}
  - health:  {candidate: k1, status: pass}
  - health:  {candidate: k2, status: pass}
  - health:  {candidate: k3, status: pass}
  - silent:  k1
  - silent:  k2
  - advance: 11s
  - expect:  {alerts: []}
  - join:    {candidate: k3, incarnation: "2", components: [a]}
  - expect:  {alerts: [ObserversSilent]}
