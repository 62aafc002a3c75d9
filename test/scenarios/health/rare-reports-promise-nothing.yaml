name: rare-reports-promise-nothing
about: Neither a prompt retry nor reports that are rarer than staleAfter make a publisher silent when they stop.
policy: {election: external}
steps:
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - advance: 2s
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 5m
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 5m
  - grant:   {component: web, candidate: a, session: S1}
  - advance: 1h
  - expect:  {without: [alert]}
