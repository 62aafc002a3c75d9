name: pause-outlives-a-change-of-leader
source: ["apache/helix#1442"]
about: The group is paused, then the lead moves and the projector restarts, and the pause is still in force. Entries are published all the same, and the resume lets the missed yield happen.
policy: {election: external}
steps:
  - join:    {candidate: ctl-1}
  - join:    {candidate: ctl-2}
  - health:  {candidate: ctl-1, status: pass}
  - health:  {candidate: ctl-2, status: pass}
  - grant:   {component: controller, candidate: ctl-1, session: S1}
  - confirm: {component: controller, session: S1, address: "ctl-1:9000"}
  - pause:   {actor: lin, reason: storage migration}
  - revoke:  {component: controller, session: S1, reason: lost}
  - grant:   {component: controller, candidate: ctl-2, session: S2}
  - confirm: {component: controller, session: S2, address: "ctl-2:9000"}
  - expect:
      view:    {controller: {phase: confirmed, candidate: ctl-2, session: S2}}
      target:  {cm: {controller: {session: S2, address: "ctl-2:9000"}}}
      without: [yield, hold]
  - health:  {candidate: ctl-2, status: fail, reason: disk full}
  - health:  {candidate: ctl-2, status: fail, reason: disk full}
  - health:  {candidate: ctl-2, status: fail, reason: disk full}
  - projector: crash
  - projector: restart
  - health:  {candidate: ctl-2, status: fail, reason: disk full}
  - expect:
      view:    {controller: {phase: confirmed, candidate: ctl-2, session: S2, yield: none}}
      without: [yield, hold]
  - resume:  {actor: lin, reason: migration done}
  - expect:
      view:   {controller: {phase: confirmed, candidate: ctl-2, session: S2, yield: {to: ctl-1}}}
      target: {cm: {controller: {session: S2}}}
