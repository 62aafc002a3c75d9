name: candidate-returns-its-grants
about: A candidate that revokes each of its grants does not keep a working one from leading.
policy: {election: managed}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - revoke:  {component: web, session: S1, reason: orphan}
  - revoke:  {component: web, session: S2, reason: orphan}
  - expect:  {view: {web: {candidate: b}}}
