name: runs-out-of-order
source: ["apache/druid#20838"]
about: Reports of one agent overtake each other. A run with a lower number than one already seen is ignored, a pass as well as a failure.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass, run: 1}
  - health:  {candidate: m-2, status: pass, run: 1}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: disk full, run: 7}
  - health:  {candidate: m-1, status: fail, reason: disk full, run: 5}
  - expect:
      verdict: stale
      without: [yield]
  - health:  {candidate: m-1, status: fail, reason: disk full, run: 6}
  - expect:
      verdict: stale
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: disk full, run: 8}
  - health:  {candidate: m-1, status: pass, run: 4}
  - expect:
      verdict: stale
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: disk full, run: 9}
  - expect:
      verdict:   applied
      view:      {overlord: {candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
