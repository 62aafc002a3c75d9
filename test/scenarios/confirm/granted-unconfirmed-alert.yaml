name: granted-unconfirmed-alert
source: [apache/pulsar#23125, apache/helix#394, hashicorp/nomad#3333]
about: A broker is elected but never begins to act as leader. The gap between being chosen and saying so is an
  alert of its own, and it ends with the confirmation.
policy: {election: external, authority: journal}
targets: {zk: {}}
steps:
  - join:    {candidate: broker-8, address: "pulsar://broker-8:6650"}
  - health:  {candidate: broker-8, status: pass}
  - grant:   {component: loadbalancer, candidate: broker-8, session: S1}
  - expect:
      view:   {loadbalancer: {phase: granted, candidate: broker-8, intent: none}}
      alerts: []
      without:     [yield]
  - advance: 58s
  - expect:
      alerts: [NoLeader]
      without:     [yield, revoke, push]
  - advance: 4s
  - expect:
      view:      {loadbalancer: {phase: granted, session: S1, intent: none}}
      target:    {zk: {loadbalancer: absent}}
      alerts:    [GrantedUnconfirmed, NoLeader]
      without:        [yield, grant, revoke, push]
  - advance: 10m
  - expect:
      alerts: [GrantedUnconfirmed, NoLeader]
      without:     [alert, yield, grant, revoke, push]
  - confirm: {component: loadbalancer, session: S1, address: "pulsar://broker-8:6650"}
  - expect:
      view:   {loadbalancer: {phase: confirmed, session: S1}}
      target: {zk: {loadbalancer: {session: S1, address: "pulsar://broker-8:6650"}}}
      alerts: []
