name: two-processes-one-name
source: ["apache/druid#20838", CURATOR-396]
about: Two live processes use one name and both report. The newer one counts, and what the older one says is stale.
policy: {election: external}
steps:
  - join:    {candidate: m-1, incarnation: 1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, incarnation: 1, status: pass, run: 1}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - join:    {candidate: m-1, incarnation: 2}
  - health:  {candidate: m-1, incarnation: 2, status: pass, run: 1}
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 2}
  - expect:
      verdict: stale
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      without: [yield, hold]
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 3}
  - health:  {candidate: m-1, incarnation: 1, status: fail, reason: disk full, run: 4}
  - expect:
      verdict: stale
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S1, yield: none}}
      without: [yield, hold]
