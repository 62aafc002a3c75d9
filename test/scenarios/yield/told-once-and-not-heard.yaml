name: told-once-and-not-heard
source: ["apache/helix#2915", "etcd-io/etcd#17470"]
about: The leader is out of memory and does not act on its yield for most of an hour, while its session is renewed and its grant reported again. It is told once, and the lead moves when the election at last expires it.
policy: {election: external}
steps:
  - join:    {candidate: ctl-1}
  - join:    {candidate: ctl-2}
  - health:  {candidate: ctl-1, status: pass}
  - health:  {candidate: ctl-2, status: pass}
  - grant:   {component: controller, candidate: ctl-1, session: S1}
  - confirm: {component: controller, session: S1, address: "ctl-1:9000"}
  - health:  {candidate: ctl-1, status: fail, reason: out of memory}
  - health:  {candidate: ctl-1, status: fail, reason: out of memory}
  - health:  {candidate: ctl-1, status: fail, reason: out of memory}
  - expect:
      decisions: [{yield: {session: S1, to: ctl-2}}]
  - advance: 25m
  - health:  {candidate: ctl-2, status: pass}
  - health:  {candidate: ctl-1, status: fail, reason: out of memory}
  - grant:   {component: controller, candidate: ctl-1, session: S1}
  - expect:
      verdict: duplicate
      view:    {controller: {phase: confirmed, candidate: ctl-1, session: S1, yield: {to: ctl-2}}}
      without: [yield, push]
  - advance: 25m
  - expect:
      view:    {controller: {phase: confirmed, candidate: ctl-1, session: S1, yield: {to: ctl-2}}}
      target:  {cm: {controller: {session: S1}}}
      without: [yield, push]
  - revoke:  {component: controller, session: S1, reason: expired}
  - grant:   {component: controller, candidate: ctl-2, session: S2}
  - confirm: {component: controller, session: S2, address: "ctl-2:9000"}
  - expect:
      view:   {controller: {phase: confirmed, candidate: ctl-2, session: S2, yield: none}}
      target: {cm: {controller: {session: S2, address: "ctl-2:9000"}}}
      alerts: [StandbyUnfit]
