name: a-backup-replaces-a-foreign-entry
about: Somebody writes an entry after the leader was withdrawn, and it stays. Then a backup is restored. It has journald's old entry, which must
  be removed again.
policy: {election: external}
# rule ForeignEntry
steps:
  - grant:    {component: a, candidate: k1, session: S1}
  - confirm:  {component: a, session: S1, address: h1}
  - withdraw: {component: a, session: S1, reason: shutdown}
  - write:    {target: cm, component: a, entry: {session: X, address: x}, by: somebody}
  - expect:   {target: {cm: {a: {address: x}}}}
  - write:    {target: cm, component: a, entry: {session: S1, address: h1}, by: a restore, sequence: 4}
  - expect:   {target: {cm: {a: absent}}}
