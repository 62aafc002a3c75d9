name: an-edit-by-hand-is-put-right  # rule Drift
source: [contract]
about: Somebody edits the leader's entry by hand. It is put right at once, the edit is noted as an anomaly, and the key
  of another team in the same object is left alone.
steps:
  - grant:   {component: web, candidate: web-0, session: s1}
  - confirm: {component: web, session: s1, address: "http://web-0:8080"}
  - write:   {target: cm, component: billing, entry: {session: x, address: "http://billing"}, by: another team}
  - write:   {target: cm, component: web, entry: {session: s1, address: "http://typo:8080"}, by: kubectl edit}
  - expect:
      view:   {web: {phase: confirmed, anomalies: [drift]}}
      target: {cm: {web: {address: "http://web-0:8080"}, billing: {address: "http://billing"}}}
      alerts: []
