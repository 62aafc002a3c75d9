name: transfer-waits-for-the-release
source: ["valkey-io/valkey#1291"]
about: An operator moves the lead while the leader is well. The successor gets its term when the old leader has stopped, not before, so there are never two.
policy: {election: managed, lease: {duration: 15s}}
steps:
  - join:     {candidate: vk-1}
  - join:     {candidate: vk-2, priority: 10}
  - join:     {candidate: vk-3}
  - health:   {candidate: vk-1, status: pass}
  - health:   {candidate: vk-2, status: pass}
  - health:   {candidate: vk-3, status: pass}
  - confirm:  {component: primary, session: S1, candidate: vk-1, address: "vk-1:6379"}
  - expect:
      view:    {primary: {phase: confirmed, candidate: vk-1}}
      without: [yield]
  - transfer: {component: primary, to: vk-2, actor: noor, reason: host maintenance}
  - advance:  5s
  - expect:
      view:      {primary: {phase: confirmed, candidate: vk-1, yield: {to: vk-2}}}
      target:    {cm: {primary: {address: "vk-1:6379"}}}
      decisions: [{yield: {session: S1, to: vk-2}}]
  - release:  {component: primary, session: S1, reason: yielded}
  - expect:
      view:      {primary: {phase: granted, candidate: vk-2, yield: none}}
      decisions: [{revoke: {session: S1}}, {grant: {candidate: vk-2}}]
  - confirm:  {component: primary, session: S2, candidate: vk-2, address: "vk-2:6379"}
  - expect:
      view:    {primary: {phase: confirmed, candidate: vk-2, yield: none}}
      target:  {cm: {primary: {address: "vk-2:6379"}}}
      alerts:  []
      without: [yield, grant, revoke, hold]
