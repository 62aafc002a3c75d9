name: drift-guard-heard-after-a-silence  # rule Adoption
about: A guarded system elects its leader while the observer is deaf. The full observation afterwards shows the entry and the lock, and the leader is adopted.
policy: {election: external, authority: backend}
steps:
  - deaf:    cm
  - write:   {target: cm, component: rest, entry: {session: S1, candidate: jm-1, address: "http://jm-1:8081"}, by: jm-1, holder: jm-1}
  - expect:
      view:   {rest: {phase: vacant}}
  - hear:    cm
  - expect:
      view:   {rest: {phase: confirmed, candidate: jm-1, session: S1}}
      target: {cm: {rest: {session: S1}}}
      without: [push]
