name: no-leader-alert
source: [kuberhealthy/kuberhealthy#1533, kubernetes/client-go#595, CURATOR-104]
about: Both replicas are alive and healthy, but after one loss nobody leads any more. After half a minute that
  is an alert; it ends with the next grant.
policy: {election: external, authority: journal}
targets: {cm: {}}
steps:
  - join:    {candidate: kh-1}
  - join:    {candidate: kh-2}
  - health:  {candidate: kh-1, status: pass}
  - health:  {candidate: kh-2, status: pass}
  - grant:   {component: master, candidate: kh-1, session: S1}
  - confirm: {component: master, session: S1, address: "http://kh-1:8080"}
  - expect:
      alerts: []
      without:     [yield]
  - revoke:  {component: master, session: S1, reason: lost}
  - advance: 28s
  - expect:
      view:   {master: {phase: vacant, intent: {session: S1}}}
      alerts: []
      without:     [alert, push]
  - advance: 4s
  - expect:
      alerts: [NoLeader]
      without:     [grant, push]
  - advance: 1h
  - expect:
      target: {cm: {master: {session: S1}}}
      alerts: [NoLeader]
      without:     [alert, grant, push]
  - grant:   {component: master, candidate: kh-2, session: S2}
  - expect:
      alerts: [NoLeader]
      without:     [push]
  - confirm: {component: master, session: S2, address: "http://kh-2:8080"}
  - expect:
      target: {cm: {master: {session: S2}}}
      alerts: []
