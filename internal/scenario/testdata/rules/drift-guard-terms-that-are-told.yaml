name: drift-guard-terms-that-are-told  # rule SystemStopped
about: The processes of a guarded system tell their terms themselves. A term goes on where the object has no lock, and where the
  lock was free before it began. It ends with the lock that was held during it.
policy: {election: external, authority: backend}
steps:
  - grant:   {component: x, candidate: jm-1, session: S1}
  - confirm: {component: x, session: S1, address: "x:1"}
  - write:   {target: cm, component: x, entry: {session: S1, address: "x:1"}, by: jm-1}
  - advance: 10m
  - expect:  {view: {x: {phase: confirmed, session: S1}}, without: [revoke, push]}
  - write:   {target: cm, component: x, entry: {session: S1, address: "x:1"}, by: jm-1, holder: jm-1}
  - write:   {target: cm, component: x, entry: null, by: jm-1}
  - revoke:  {component: x, session: S1, reason: lost}
  - advance: 1s
  - grant:   {component: x, candidate: jm-2, session: S2}
  - advance: 30s
  - expect:  {view: {x: {phase: granted, session: S2}}, without: [revoke]}
  - write:   {target: cm, component: x, entry: {session: S2, address: "x:2"}, by: jm-2, holder: jm-2}
  - write:   {target: cm, component: x, entry: null, by: jm-2}
  - advance: 6s
  - expect:  {view: {x: {phase: vacant, intent: none}}, alerts: []}
