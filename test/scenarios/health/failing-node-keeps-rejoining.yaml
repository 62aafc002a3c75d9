name: failing-node-keeps-rejoining
source: ["elastic/elasticsearch#40326", "elastic/elasticsearch#45286"]
about: A node with a read-only disk leaves and joins again and again, which does not disturb a healthy leader. Nor does a restart make the node fit, since nothing good is known of the new process.
policy: {election: external}
steps:
  - join:    {candidate: es-1}
  - join:    {candidate: es-2, incarnation: 1}
  - health:  {candidate: es-1, status: pass}
  - health:  {candidate: es-2, incarnation: 1, status: pass, run: 1}
  - grant:   {component: master, candidate: es-1, session: S1}
  - confirm: {component: master, session: S1, address: "es-1:9300"}
  - expect:
      view:    {master: {phase: confirmed}}
      without: [yield]
  - health:  {candidate: es-2, incarnation: 1, status: fail, reason: filesystem is read-only, run: 2}
  - leave:   {candidate: es-2, incarnation: 1, reason: filesystem is read-only}
  - join:    {candidate: es-2, incarnation: 2}
  - health:  {candidate: es-2, incarnation: 2, status: fail, reason: filesystem is read-only, run: 1}
  - leave:   {candidate: es-2, incarnation: 2, reason: filesystem is read-only}
  - join:    {candidate: es-2, incarnation: 3}
  - expect:
      view:    {master: {phase: confirmed, candidate: es-1, session: S1, yield: none}}
      alerts:  []
      without: [yield, hold, alert, push]
  - health:  {candidate: es-1, status: fail, reason: disk full}
  - health:  {candidate: es-1, status: fail, reason: disk full}
  - health:  {candidate: es-1, status: fail, reason: disk full}
  - advance: 30s
  - expect:
      view:    {master: {candidate: es-1, yield: none}}
      alerts:  [YieldBlocked]
      without: [yield]
  - health:  {candidate: es-2, incarnation: 3, status: pass, run: 1}
  - health:  {candidate: es-1, status: fail, reason: disk full} # rule SharedFault
  - expect:
      view:   {master: {candidate: es-1, session: S1, yield: {to: es-2}}}
      alerts: [YieldBlocked]
