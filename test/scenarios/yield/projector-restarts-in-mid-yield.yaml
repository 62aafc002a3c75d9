name: projector-restarts-in-mid-yield
source: ["apache/druid#20838"]
about: The projector dies while the leader fails, decides when it is back, and dies again after deciding. Reading the journal anew gives the same answer and no second yield.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - projector: crash
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      without: [yield]
  - projector: restart
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-2}}}
      target:  {cm: {overlord: {session: S1}}}
      without: [hold, push]
  - projector: crash
  - projector: restart
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: {to: m-2}}}
      target:  {cm: {overlord: {session: S1}}}
      without: [yield, hold, push]
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - expect:
      view:    {overlord: {candidate: m-1, session: S1, yield: {to: m-2}}}
      without: [yield, hold]
