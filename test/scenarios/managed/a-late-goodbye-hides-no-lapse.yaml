name: a-late-goodbye-hides-no-lapse
about: The only candidate hangs before it begins its work. When it wakes, it confirms and leaves. That is no
  orderly end, since its lease had expired, so the alert stays.
policy: {election: managed}
steps:
  - join:    {candidate: node-a, components: [web]}
  - silent:  node-a
  - advance: 50s
  - confirm: {component: web, session: S1, candidate: node-a, address: "http://node-a"}
  - leave:   {candidate: node-a}
  - advance: 5s
  - expect:
      alerts: [NoLeader]
