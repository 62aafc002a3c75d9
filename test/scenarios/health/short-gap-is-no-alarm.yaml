name: short-gap-is-no-alarm
source: ["redpanda-data/redpanda#5253", "apache/pulsar#25999"]
about: Two hand-overs leave the component without a term for twenty seconds each. Neither gap is long enough to alarm, and together they are not one long gap.
policy: {election: external, leaderlessAfter: 30s}
steps:
  - join:    {candidate: b-1}
  - join:    {candidate: b-2}
  - health:  {candidate: b-1, status: pass}
  - health:  {candidate: b-2, status: pass}
  - grant:   {component: partition-0, candidate: b-1, session: S1}
  - confirm: {component: partition-0, session: S1, address: "b-1:9092"}
  - revoke:  {component: partition-0, session: S1, reason: yielded}
  - advance: 20s
  - expect:
      view:    {partition-0: {phase: vacant, intent: {session: S1}}}
      alerts:  []
      without: [yield, hold, alert]
  - grant:   {component: partition-0, candidate: b-2, session: S2}
  - confirm: {component: partition-0, session: S2, address: "b-2:9092"}
  - revoke:  {component: partition-0, session: S2, reason: yielded}
  - advance: 20s
  - expect:
      view:    {partition-0: {phase: vacant, intent: {session: S2}}}
      target:  {cm: {partition-0: {session: S2}}}
      alerts:  []
      without: [yield, hold, alert]
  - grant:   {component: partition-0, candidate: b-1, session: S3}
  - confirm: {component: partition-0, session: S3, address: "b-1:9092"}
  - advance: 5m
  - expect:
      view:    {partition-0: {phase: confirmed, candidate: b-1, session: S3}}
      target:  {cm: {partition-0: {session: S3}}}
      alerts:  []
      without: [yield, hold, alert]
