name: managed-transfer-to-one-that-is-not-heard  # rule Transfer
about: An operator names a node whose heartbeats ended half a minute ago. It can't be chosen, so the order is dropped and the leader is not disturbed.
policy: {election: managed, lease: {duration: 15s}, health: {staleAfter: 10m}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - confirm: {component: overlord, session: S1, address: "http://m-1:80"}
  - silent: m-2
  - advance: 30s
  - expect: {view: {overlord: {candidate: m-1}}}
  - transfer: {component: overlord, to: m-2}
  - expect: {view: {overlord: {candidate: m-1, yield: none}}, without: [yield]}
