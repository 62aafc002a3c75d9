name: another-journals-sequence-is-no-drift
about: Another journald with a newer sequence has the object. Our write was refused, so that nothing of ours was ever there; then the observer is back.
policy: {election: external}
# rule Drift
steps:
  - grant:   {component: a, candidate: k1, session: S1}
  - write:   {target: cm, component: a, entry: null, by: another journald, sequence: 9999}
  - confirm: {component: a, session: S1, address: h1}
  - hear:    cm
  - expect:  {view: {a: {anomalies: none}}}
