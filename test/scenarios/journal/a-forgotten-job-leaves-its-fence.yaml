name: a-forgotten-job-leaves-its-fence  # rule Delist
about: A finished job was the last to write an object that it shares with another component. That one's entry is still repaired.
forgetAfter: 7m
steps:
  - grant:    {component: rest, candidate: a, session: S1}
  - confirm:  {component: rest, session: S1, address: "a:1"}
  - grant:    {component: job, candidate: a, session: S2}
  - confirm:  {component: job, session: S2, address: "a:2"}
  - revoke:   {component: job, session: S2, reason: shutdown}
  - advance:  8m
  - expect:   {without: [forget]}  # the target still shows it
  - withdraw: {component: job, session: S2, reason: finished, ends: true}
  - advance:  7m
  - expect:   {decisions: [{clear: {name: NoLeader}}, {forget: {}}]}
  - write:    {target: cm, component: rest}
  - advance:  5s
  - expect:   {target: {cm: {rest: {address: "a:1"}}}}
