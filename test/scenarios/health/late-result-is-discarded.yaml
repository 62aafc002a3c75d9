name: late-result-is-discarded
source: ["cloudamqp/lavinmq#2151", "hashicorp/raft#503"]
about: A run hangs in the disk and is counted as failed at its deadline. When the disk answers at last, that run reports a pass, which is too late to count and resets nothing.
policy: {election: external}
steps:
  - join:    {candidate: mq-1}
  - join:    {candidate: mq-2}
  - health:  {candidate: mq-1, status: pass, run: 1}
  - health:  {candidate: mq-2, status: pass, run: 1}
  - grant:   {component: broker, candidate: mq-1, session: S1}
  - confirm: {component: broker, session: S1, address: "amqp://mq-1:5672"}
  - health:  {candidate: mq-1, status: fail, reason: "no answer within 10s", run: 2}
  - health:  {candidate: mq-1, status: fail, reason: "no answer within 10s", run: 3}
  - health:  {candidate: mq-1, status: pass, run: 3}
  - expect:
      verdict: stale
      view:    {broker: {candidate: mq-1, yield: none}}
      without: [yield, alert]
  - health:  {candidate: mq-1, status: fail, reason: "no answer within 10s", run: 4}
  - expect:
      verdict:   applied
      view:      {broker: {candidate: mq-1, yield: {to: mq-2}}}
      decisions: [{yield: {session: S1, to: mq-2}}]
