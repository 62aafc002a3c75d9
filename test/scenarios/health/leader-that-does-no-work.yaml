name: leader-that-does-no-work
source: ["apache/druid#17807", "hashicorp/consul#5047"]
about: A leader loses and regains its session within two seconds, and its duties never start again. Its own word that it is not ready is shown and moves nothing; its failing checks do.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: coordinator, candidate: m-1, session: S1}
  - confirm: {component: coordinator, session: S1, address: "http://m-1:8281"}
  - ready:   {component: coordinator, session: S1, ready: true}
  - expect:
      view:    {coordinator: {phase: confirmed, ready: true}}
      without: [yield]
  - revoke:  {component: coordinator, session: S1, reason: lost}
  - advance: 2s
  - grant:   {component: coordinator, candidate: m-1, session: S2}
  - expect:
      view:    {coordinator: {phase: granted, session: S2, ready: unknown, intent: {session: S1}}}
      without: [yield, push]
  - confirm: {component: coordinator, session: S2, address: "http://m-1:8281"}
  - ready:   {component: coordinator, session: S2, ready: false, reason: duties are not running}
  - advance: 10m
  - expect:
      view:    {coordinator: {phase: confirmed, candidate: m-1, session: S2, ready: false, yield: none}}
      target:  {cm: {coordinator: {session: S2}}}
      without: [yield, hold]
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-1, status: fail, reason: no duty finished for 10 minutes}
  - health:  {candidate: m-1, status: fail, reason: no duty finished for 11 minutes}
  - health:  {candidate: m-1, status: fail, reason: no duty finished for 12 minutes}
  - expect:
      view: {coordinator: {candidate: m-1, session: S2, yield: {to: m-2}}}
