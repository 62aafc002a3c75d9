name: a-forced-transfer-stands  # rule Transfer
about: node-2 has just failed a run, and an operator moves the lead there all the same. Its term is left alone until it has
  passed once; from then on it is judged as any other.
policy: {election: managed}
steps:
  - join:     {candidate: node-1}
  - join:     {candidate: node-2}
  - join:     {candidate: node-3}
  - health:   {candidate: node-1, status: pass}
  - health:   {candidate: node-2, status: pass}
  - health:   {candidate: node-3, status: pass}
  - confirm:  {component: primary, session: S1, address: "node-1:5432"}
  - health:   {candidate: node-2, status: fail, reason: slow disk}
  - transfer: {component: primary, to: node-2}
  - expect:   {verdict: invalid}
  - transfer: {component: primary, to: node-2, force: true}
  - release:  {component: primary, session: S1, reason: yielded}
  - confirm:  {component: primary, session: S2, address: "node-2:5432"}
  - health:   {candidate: node-2, status: fail, reason: slow disk}
  - health:   {candidate: node-2, status: fail, reason: slow disk}
  - expect:
      view:   {primary: {candidate: node-2, yield: none}}
      alerts: []
  - health:   {candidate: node-2, status: pass}
  - health:   {candidate: node-2, status: fail, reason: slow disk}
  - health:   {candidate: node-2, status: fail, reason: slow disk}
  - health:   {candidate: node-2, status: fail, reason: slow disk}
  - expect:   {view: {primary: {candidate: node-2, yield: {to: node-3}}}}
