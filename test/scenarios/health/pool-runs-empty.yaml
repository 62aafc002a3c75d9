name: pool-runs-empty
source: ["Smana/runlore#250", "elastic/elastic-agent#4542", "kubernetes/client-go#595"]
about: Each flap takes one replica out for good until nobody is a candidate. The last entry stays up, with an alert that nobody leads, and the alert stays until somebody is elected.
policy: {election: external, leaderlessAfter: 30s}
steps:
  - join:    {candidate: c-1}
  - join:    {candidate: c-2}
  - health:  {candidate: c-1, status: pass}
  - health:  {candidate: c-2, status: pass}
  - grant:   {component: controller, candidate: c-1, session: S1}
  - confirm: {component: controller, session: S1, address: "c-1:8443"}
  - revoke:  {component: controller, session: S1, reason: lost}
  - leave:   {candidate: c-1, reason: the elector ran once and ended}
  - grant:   {component: controller, candidate: c-2, session: S2}
  - confirm: {component: controller, session: S2, address: "c-2:8443"}
  - advance: 1m
  - revoke:  {component: controller, session: S2, reason: lost}
  - leave:   {candidate: c-2, reason: the elector ran once and ended}
  - advance: 1h
  - expect:
      view:    {controller: {phase: vacant, intent: {session: S2}}}
      target:  {cm: {controller: {session: S2, address: "c-2:8443"}}}
      alerts:  [NoLeader]
      without: [yield, hold]
  - join:    {candidate: c-1, incarnation: 2}
  - health:  {candidate: c-1, incarnation: 2, status: pass, run: 1}
  - advance: 1h
  - expect:
      view:    {controller: {phase: vacant, intent: {session: S2}}}
      alerts:  [NoLeader]
      without: [yield, hold, push]
  - grant:   {component: controller, candidate: c-1, session: S3}
  - confirm: {component: controller, session: S3, address: "c-1:8443"}
  - expect:
      view:   {controller: {phase: confirmed, candidate: c-1, session: S3}}
      target: {cm: {controller: {session: S3}}}
      alerts: []
