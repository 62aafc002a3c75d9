name: excluded-peer-is-not-chosen
source: ["temporalio/temporal#11108"]
about: An operator has excluded the node whose disk is suspect, though its pings are fine. A failing leader yields past it to the next one.
policy: {election: external}
steps:
  - join:    {candidate: h-1}
  - join:    {candidate: h-2, priority: 10}
  - join:    {candidate: h-3}
  - health:  {candidate: h-1, status: pass}
  - health:  {candidate: h-2, status: pass}
  - health:  {candidate: h-3, status: pass}
  - grant:   {component: history, candidate: h-1, session: S1}
  - confirm: {component: history, session: S1, address: "h-1:7234"}
  - exclude: {candidate: h-2, actor: noor, reason: disk throws errors}
  - expect:
      verdict: applied
      view:    {history: {phase: confirmed, candidate: h-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - health:  {candidate: h-1, status: fail, reason: shards can't be served}
  - expect:
      view:      {history: {candidate: h-1, session: S1, yield: {to: h-3}}}
      decisions: [{yield: {session: S1, to: h-3}}]
