name: a-restart-ends-overlaps-everywhere
about: A JobManager crashes. It led a job too, for which no process joins. Another one is elected for both, and the old one is restarted.
  Its former terms have ended then, also that of the job.
policy: {election: external}
# rule Join and rule OverlappingTerms
steps:
  - join:   {candidate: jm-1, components: [dispatcher]}
  - join:   {candidate: jm-2, components: [dispatcher]}
  - grant:  {component: dispatcher, candidate: jm-1, session: S1}
  - grant:  {component: job-1, candidate: jm-1, session: S2}
  - grant:  {component: dispatcher, candidate: jm-2, session: S3}
  - grant:  {component: job-1, candidate: jm-2, session: S4}
  - expect: {alerts: [OverlappingTerms, OverlappingTerms]}
  - join:   {candidate: jm-1, components: [dispatcher], incarnation: "2"}
  - expect: {alerts: []}
