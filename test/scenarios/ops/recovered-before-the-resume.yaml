name: recovered-before-the-resume
source: ["apache/helix#1442"]
about: The leader fails past its threshold while the group is paused and recovers before the resume. What was not decided then is not made up for.
policy: {election: external}
steps:
  - join:    {candidate: ctl-1}
  - join:    {candidate: ctl-2}
  - health:  {candidate: ctl-1, status: pass}
  - health:  {candidate: ctl-2, status: pass}
  - grant:   {component: controller, candidate: ctl-1, session: S1}
  - confirm: {component: controller, session: S1, address: "ctl-1:9000"}
  - pause:   {reason: storage migration}
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - expect:
      view:    {controller: {phase: confirmed, candidate: ctl-1, yield: none}}
      without: [yield, hold]
  - confirm: {component: controller, session: S1, address: "ctl-1.storage-b:9000"}
  - health:  {candidate: ctl-1, status: pass}
  - resume:  {reason: done}
  - expect:
      view:    {controller: {phase: confirmed, candidate: ctl-1, session: S1, yield: none}}
      target:  {cm: {controller: {session: S1, address: "ctl-1.storage-b:9000"}}}
      alerts:  []
      without: [yield, hold]
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - expect:
      without: [yield, hold]
  - health:  {candidate: ctl-1, status: fail, reason: disk full}
  - expect:
      decisions: [{yield: {session: S1, to: ctl-2}}]
