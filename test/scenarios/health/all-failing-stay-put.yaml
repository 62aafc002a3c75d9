name: all-failing-stay-put
source: ["apache/druid#20838", "ethereum-optimism/optimism#18697"]
about: Both nodes fail. They must not hand the lead to each other in turn, however long it lasts.
policy: {election: external}
steps:
  - join:    {candidate: op-1}
  - join:    {candidate: op-2}
  - health:  {candidate: op-1, status: pass}
  - health:  {candidate: op-2, status: pass}
  - grant:   {component: sequencer, candidate: op-1, session: S1}
  - confirm: {component: sequencer, session: S1, address: "http://op-1:8545"}
  - health:  {candidate: op-2, status: fail, reason: unsafe head does not move}
  - health:  {candidate: op-2, status: fail, reason: unsafe head does not move}
  - health:  {candidate: op-2, status: fail, reason: unsafe head does not move}
  - health:  {candidate: op-1, status: fail, reason: too few peers}
  - health:  {candidate: op-1, status: fail, reason: too few peers}
  - expect:
      view:    {sequencer: {candidate: op-1, yield: none}}
      without: [yield, hold, alert]
  - health:  {candidate: op-1, status: fail, reason: too few peers}
  - advance: 30s
  - expect:
      view:      {sequencer: {candidate: op-1, yield: none}}
      alerts:    [YieldBlocked]
      decisions: [{hold: {session: S1}}, {alert: {name: YieldBlocked}}]
  - health:  {candidate: op-2, status: fail, reason: unsafe head does not move}
  - advance: 3m
  - health:  {candidate: op-1, status: fail, reason: too few peers}
  - advance: 3m
  - health:  {candidate: op-2, status: fail, reason: unsafe head does not move}
  - expect:
      view:    {sequencer: {phase: confirmed, candidate: op-1, session: S1, yield: none}}
      alerts:  [StandbyUnfit, YieldBlocked]
      without: [yield, push]
