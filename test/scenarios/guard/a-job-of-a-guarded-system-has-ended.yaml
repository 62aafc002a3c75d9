name: a-job-of-a-guarded-system-has-ended  # rule SystemStopped
source: [FLINK-40114]
about: Flink removes a job's entry when the job has ended. The job's term ends with it. Nothing is put back, and there is
  no alert.
policy: {authority: backend}
steps:
  - write:   {target: cm, component: job-1, entry: {session: s1, address: "akka://jm-1"}, by: jm-1, holder: jm-1}
  - expect:  {view: {job-1: {phase: confirmed, session: s1}}}
  - write:   {target: cm, component: job-1, entry: null, by: jm-1, holder: jm-1}
  - advance: 10m
  - expect:
      view:      {job-1: {phase: vacant, intent: none}}
      decisions: [{revoke: {session: s1, reason: finished}}]
      alerts:    []
      without:   [push]
