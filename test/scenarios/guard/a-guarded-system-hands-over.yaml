name: a-guarded-system-hands-over  # rule Adoption
about: >
  A system that publishes by itself hands its lead over three times, and its agents are quicker to say so than it is to publish. Nobody
  has changed anything that is not theirs.
policy: {election: external, authority: backend}
steps:
  - write:   {target: cm, component: rest, entry: {session: S1, address: "http://a"}, holder: jm-1, by: jm-1}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - confirm: {component: rest, session: S2, address: "http://b"}
  - write:   {target: cm, component: rest, entry: {session: S1, address: "http://a"}, holder: jm-2, by: jm-2}
  - write:   {target: cm, component: rest, entry: {session: S2, address: "http://b"}, holder: jm-2, by: jm-2}
  - grant:   {component: rest, candidate: jm-1, session: S3}
  - confirm: {component: rest, session: S3, address: "http://a"}
  - write:   {target: cm, component: rest, entry: {session: S2, address: "http://b"}, holder: jm-1, by: jm-1}
  - write:   {target: cm, component: rest, entry: {session: S3, address: "http://a"}, holder: jm-1, by: jm-1}
  - grant:   {component: rest, candidate: jm-2, session: S4}
  - confirm: {component: rest, session: S4, address: "http://b"}
  - write:   {target: cm, component: rest, entry: {session: S3, address: "http://a"}, holder: jm-2, by: jm-2}
  - write:   {target: cm, component: rest, entry: {session: S4, address: "http://b"}, holder: jm-2, by: jm-2}
  - expect:
      view:    {rest: {phase: confirmed, session: S4}}
      target:  {cm: {rest: {session: S4}}}
      without: [push]
