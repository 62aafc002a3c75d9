name: unfit-winner-at-once
source: ["apache/druid#20838", "hashicorp/consul#16107"]
about: The healthy leader loses its session, and the election picks the node with the full disk. One failing last run is enough at the moment of a grant, so the winner is told to yield at once, before it has published anything.
policy: {election: external}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - revoke:  {component: overlord, session: S1, reason: lost}
  - expect:
      view:    {overlord: {phase: vacant}}
      target:  {cm: {overlord: {session: S1}}}
      without: [yield]
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - expect:
      view:      {overlord: {phase: granted, candidate: m-2, session: S2, yield: {to: m-1}}}
      target:    {cm: {overlord: {session: S1, address: "http://m-1:8290"}}}
      decisions: [{yield: {session: S2, to: m-1}}]
  - revoke:  {component: overlord, session: S2, reason: yielded}
  - grant:   {component: overlord, candidate: m-1, session: S3}
  - confirm: {component: overlord, session: S3, address: "http://m-1:8290"}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-1, session: S3, yield: none}}
      target:  {cm: {overlord: {session: S3}}}
      alerts:  []
      without: [yield, hold]
