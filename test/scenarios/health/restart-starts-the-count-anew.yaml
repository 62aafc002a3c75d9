name: restart-starts-the-count-anew
source: ["patroni 3.1.1 release note"]
about: Failures belong to one process. A leader that has failed twice and restarts begins from nothing, and its term is not touched.
policy: {election: external}
steps:
  - join:    {candidate: pg-1, incarnation: 1}
  - join:    {candidate: pg-2}
  - health:  {candidate: pg-1, incarnation: 1, status: pass, run: 1}
  - health:  {candidate: pg-2, status: pass}
  - grant:   {component: primary, candidate: pg-1, session: S1}
  - confirm: {component: primary, session: S1, address: "pg-1:5432"}
  - health:  {candidate: pg-1, incarnation: 1, status: fail, reason: disk full, run: 2}
  - health:  {candidate: pg-1, incarnation: 1, status: fail, reason: disk full, run: 3}
  - join:    {candidate: pg-1, incarnation: 2}
  - expect:
      view:    {primary: {phase: confirmed, candidate: pg-1, session: S1}}
      without: [yield, hold]
  - health:  {candidate: pg-1, incarnation: 2, status: fail, reason: disk full, run: 1}
  - health:  {candidate: pg-1, incarnation: 2, status: fail, reason: disk full, run: 2}
  - expect:
      verdict: applied
      view:    {primary: {phase: confirmed, candidate: pg-1, session: S1, yield: none}}
      without: [yield, hold]
  - health:  {candidate: pg-1, incarnation: 2, status: fail, reason: disk full, run: 3}
  - expect:
      view: {primary: {phase: confirmed, candidate: pg-1, session: S1, yield: {to: pg-2}}}
