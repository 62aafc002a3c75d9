name: crashed-leader-is-restarted-at-once
source: ["open-telemetry/opentelemetry-operator#3058", "operator-framework/operator-sdk#2242"]
about: The leader's process is killed, and its supervisor has it running again ten seconds later. A healthy one stands by. README,
  lease.duration - "how long a component may go without a leader after a crash" - is 15 s here, so that somebody leads 16 s after the
  crash.
policy: {election: managed, lease: {duration: 15s}}
# rule LeaseExpiry
steps:
  - join:    {candidate: db-1}
  - join:    {candidate: db-2}
  - health:  {candidate: db-1, status: pass}
  - health:  {candidate: db-2, status: pass}
  - confirm: {component: primary, session: S1, address: "db-1:5432"}
  - silent:  db-1
  - advance: 10s
  - join:    {candidate: db-1, incarnation: "2"}
  - advance: 6s
  - expect:  {view: {primary: {phase: granted, candidate: db-2}}}
