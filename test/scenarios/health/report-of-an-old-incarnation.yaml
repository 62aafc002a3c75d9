name: report-of-an-old-incarnation
source: ["apache/druid#20838"]
about: The leader's process has restarted. Failing runs of the process before it arrive late and say nothing about the new one.
policy: {election: external}
steps:
  - join:    {candidate: m-1, incarnation: 1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, incarnation: 1, status: pass, run: 1}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 2}
  - join:    {candidate: m-1, incarnation: 2}
  - health:  {candidate: m-1, incarnation: 2, status: pass, run: 1}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, yield: none}}
      without: [yield]
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 3}
  - expect:
      verdict: stale
      without: [yield]
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 4}
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 5}
  - expect:
      verdict: stale
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      alerts:  []
      without: [yield, hold, alert]
  - health:  {candidate: m-1, incarnation: 2, status: fail, reason: disk full, run: 2}
  - expect:
      verdict: applied
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
