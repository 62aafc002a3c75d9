name: every-kind-of-failure-counts
source: ["apache/druid#20838", "patroni/patroni#2380", HBASE-28803]
about: A check that throws, a check that runs past its deadline and a check that fails without saying why are three failures in a row, like any other.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: "java.nio.file.FileSystemException: /data: Input/output error"}
  - health:  {candidate: m-1, status: fail, reason: "no answer within 10s"}
  - expect:
      view:    {overlord: {candidate: m-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: m-1, status: fail, reason: ""}
  - expect:
      view:      {overlord: {candidate: m-1, yield: {to: m-2}}}
      decisions: [{yield: {session: S1, to: m-2}}]
