name: silent-leader-by-policy
source: ["apache/druid#20838", "operator-framework/operator-sdk#1305"]
about: The leader's pod is evicted and its agent goes silent, but its lock stays. This group's policy counts silence as failure, so the lead goes to the peer whose reports are fresh.
policy: {election: external, health: {staleAfter: 90s, silentLeader: yield}}
steps:
  - join:    {candidate: op-1}
  - join:    {candidate: op-2}
  - health:  {candidate: op-1, status: pass}
  - health:  {candidate: op-2, status: pass}
  - grant:   {component: operator, candidate: op-1, session: S1}
  - confirm: {component: operator, session: S1, address: "op-1:9443"}
  - silent:  op-1
  - advance: 60s
  - health:  {candidate: op-2, status: pass}
  - expect:
      view:    {operator: {candidate: op-1, yield: none}}
      without: [yield, hold]
  - advance: 60s
  - health:  {candidate: op-2, status: pass}
  - advance: 30s
  - health:  {candidate: op-2, status: pass}
  - advance: 60s
  - expect:
      view:   {operator: {phase: confirmed, candidate: op-1, session: S1, yield: {to: op-2}}}
      target: {cm: {operator: {session: S1}}}
  - revoke:  {component: operator, session: S1, reason: expired}
  - grant:   {component: operator, candidate: op-2, session: S2}
  - confirm: {component: operator, session: S2, address: "op-2:9443"}
  - expect:
      view:   {operator: {phase: confirmed, candidate: op-2, session: S2, yield: none}}
      target: {cm: {operator: {session: S2, address: "op-2:9443"}}}
      alerts: []
