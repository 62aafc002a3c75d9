name: an-ordinary-failover-after-a-crash
source: ["kubernetes-sigs/controller-runtime#1774", "apache/camel-k#6391", "open-telemetry/opentelemetry-operator#3058"]
about: The pod that holds the Lease is killed. The other one gets the Lease when it has run
  out, and says so. The dead one can't revoke anything, and is back as a new process half a minute later, which proves that the old one
  is gone. From then on nothing is left of an overlap.
policy: {election: external}
# rule OverlappingTerms
steps:
  - join:    {candidate: op-a}
  - join:    {candidate: op-b}
  - health:  {candidate: op-a, status: pass}
  - health:  {candidate: op-b, status: pass}
  - grant:   {component: op, candidate: op-a, session: S1}
  - confirm: {component: op, session: S1, address: "op-a"}
  - silent:  op-a
  - advance: 20s
  - grant:   {component: op, candidate: op-b, session: S2}
  - confirm: {component: op, session: S2, address: "op-b"}
  - advance: 30s
  - expect:  {alerts: [OverlappingTerms]}
  - join:    {candidate: op-a, incarnation: "2"}
  - health:  {candidate: op-a, incarnation: "2", status: pass}
  - advance: 1m
  - expect:  {alerts: []}
