name: managed-transfer-when-the-best-is-not-heard  # rule Transfer
about: An operator wants the lead elsewhere, but the only peer's heartbeats ended half a minute ago. The order is dropped, and not made up for when the peer is back.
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
  - transfer: {component: overlord}
  - expect: {view: {overlord: {candidate: m-1, yield: none}}, without: [yield]}
  - advance: 2m
  - alive: m-2
  - health:  {candidate: m-2, status: pass}
  - advance: 1m
  - expect: {view: {overlord: {candidate: m-1, yield: none}}, without: [yield]}
